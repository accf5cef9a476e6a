//! The form as a browser without a script sends it: the shoot, then the files, in one request.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;

use axum::Extension;
use axum::body::{Body, BodyDataStream};
use axum::extract::multipart::{Field, MultipartError};
use axum::extract::{FromRequest, Multipart, Request, State};
use bytes::Bytes;
use futures::FutureExt;
use futures::channel::mpsc::{Sender, channel};
use maud::{Markup, html};
use safelight_commands::App;
use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, notice};
use safelight_library::ingest::error::IngestError;
use safelight_library::landing::draft::{Draft, next_piece};
use safelight_library::landing::error::ReceiveError;
use safelight_library::landing::uploads::file_name;
use safelight_proto::limit::SHOOT_NAME_MAX;

use super::{may_add, refusal, route};
use crate::access::Visitor;
use crate::frame::{Refusal, plain};

/// Most bytes before and between the files.
const MAX_BETWEEN: usize = 64 << 10;

/// Gives the parser bytes only when it cannot go on. Left alone, it keeps all that it can get in memory.
struct Feeder {
    body: BodyDataStream,
    parser: Sender<Result<Bytes, Infallible>>,
}

impl Feeder {
    async fn drive<T>(
        &mut self,
        step: impl Future<Output = Result<T, MultipartError>>,
    ) -> Result<T, Failure> {
        let (mut step, mut fed) = (pin!(step), 0);
        loop {
            if let Some(done) = step.as_mut().now_or_never() {
                return done.map_err(|_| unreadable());
            }
            if fed > MAX_BETWEEN {
                return Err(unreadable());
            }
            let piece = next_piece(&mut self.body).await?.ok_or(ReceiveError::CutOff)?;
            fed += piece.len();
            self.parser.try_send(Ok(piece)).map_err(|_| unreadable())?;
        }
    }

    async fn shoot(&mut self, field: &mut Field<'_>) -> Result<String, Failure> {
        let mut text = Vec::new();
        while let Some(piece) = self.drive(field.chunk()).await? {
            text.extend(piece);
            if text.len() > SHOOT_NAME_MAX {
                return Err(IngestError::LongShootName { most_bytes: SHOOT_NAME_MAX }.into());
            }
        }
        String::from_utf8(text).map_err(|_| unreadable())
    }
}

fn unreadable() -> Failure {
    Failure::usage("the form cannot be read").next("go back, and choose the files again")
}

pub async fn receive(
    State(app): State<Arc<App>>,
    Extension(visitor): Extension<Visitor>,
    request: Request,
) -> Result<Markup, Refusal> {
    may_add(&app, &visitor).await?;
    let mut received = 0;
    let outcome = receive_all(&app, &visitor, request, &mut received).await;
    let files = counted(received, "file", "files");
    outcome.map_err(|failure| match received {
        0 => refusal(failure),
        _ => refusal(Failure {
            message: notice!("{} ({} arrived before that)", failure.message, public(&files)),
            ..failure
        }),
    })?;
    let body = html! {
        section.verdict.busy.narrow {
            h1 { (files) " " em { "received" } "." }
            p { "Not in the library yet. Keep the originals until the overview shows that they are backed up." }
            div.row { a.button.main href="/" { "Overview" } a.button href="/add" { "Add more" } }
        }
    };
    Ok(plain("Received", body))
}

async fn receive_all(
    app: &App,
    visitor: &Visitor,
    request: Request,
    received: &mut u64,
) -> Result<(), Failure> {
    let ((head, body), (parser, fed)) = (request.into_parts(), channel(1));
    let (mut feeder, mut shoot) = (Feeder { body: body.into_data_stream(), parser }, String::new());
    let form = Multipart::from_request(Request::from_parts(head, Body::from_stream(fed)), &()).await;
    let mut form = form.map_err(|_| unreadable())?;
    while let Some(mut field) = feeder.drive(form.next_field()).await? {
        if let Some(name) = field.file_name().filter(|name| !name.is_empty()) {
            let (route, name) = (route(visitor, &shoot)?, file_name(name)?);
            let mut draft = Draft::new(app.landing(), None).await?;
            while let Some(piece) = feeder.drive(field.chunk()).await? {
                draft = draft.write(&piece).await?;
            }
            draft.keep_upload(route, name, None).await?;
            *received += 1;
        } else if field.name() == Some("shoot") {
            shoot = feeder.shoot(&mut field).await?;
        } else if feeder.drive(field.chunk()).await?.is_some_and(|piece| !piece.is_empty()) {
            // It may be a file whose name is no text, which must not be passed over in silence.
            return Err(unreadable());
        }
    }
    if *received == 0 {
        Err(Failure::usage("no file was chosen").next("go back, and choose some"))
    } else {
        Ok(())
    }
}
