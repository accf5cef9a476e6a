//! What the local API takes and gives, described for programs and for whoever writes a page. It follows from the requests, documents and
//! errors themselves.

mod jobs;

use safelight_commands::{
    Command, Request, config, inbox, landing, links, lost, moved, notify, people, phrase, phrase_check, plan,
    watch,
};
use safelight_common::failure;
use safelight_engine::{home_disk, resolve, rights};
use safelight_library::deletions::pending;
use safelight_library::{catalogs, checkout};
use schemars::generate::{SchemaGenerator, SchemaSettings};
use serde_json::{Map, Value, json};

use crate::http::error;
use crate::http::line::Line;

/// The description, as OpenAPI 3.1.
pub fn describe() -> Value {
    let settings = SchemaSettings::draft2020_12().with(|settings| {
        settings.definitions_path = "/components/schemas".into();
        settings.meta_schema = None;
    });
    let mut schemas = settings.into_generator();
    let request = schemas.subschema_for::<Request>();
    let line = schemas.subschema_for::<Line>();
    let documents: Map<String, Value> =
        Command::documents(&mut schemas).into_iter().map(|(name, schema)| (name, schema.into())).collect();
    let errors = errors(&mut schemas);
    let more = jobs::paths(&mut schemas);
    let mut described = json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Safelight on this computer",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "One command for each request. The answer is a line of JSON for each thing that happens; the last one has \
                            `done` with the document that `x-documents` names, or `error` with one of the codes in `x-errors`.",
        },
        "paths": {
            "/api/v1/command": {"post": {
                "summary": "Does what a command says",
                "security": [{"token": []}],
                "requestBody": {"required": true, "content": {"application/json": {"schema": request}}},
                "responses": {
                    "200": {"description": "What happens, line by line", "content": {"application/x-ndjson": {"schema": line}}},
                    "default": {"description": "Refused", "content": {"application/json": {"schema": line}}},
                },
                "x-documents": documents,
                "x-errors": errors,
            }},
            "/metrics": {"get": {
                "summary": "Numbers for Prometheus",
                "security": [{"token": []}],
                "responses": {"200": {"description": "One line for each", "content": {"text/plain": {}}}},
            }},
            "/health": {"get": {"summary": "Says that Safelight runs", "responses": {"200": {"description": "It does"}}}},
        },
        "components": {
            "securitySchemes": {
                "token": {"type": "http", "scheme": "bearer", "description": "From api.json in the data folder; on this computer only"},
                "person": {"type": "http", "scheme": "basic", "description": "A name and password of `safelight people`"},
            },
            "schemas": schemas.take_definitions(true),
        },
    });
    more.into_iter().for_each(|(path, item)| described["paths"][path] = item);
    described
}

/// What can go wrong, area by area.
fn errors(schemas: &mut SchemaGenerator) -> Vec<Value> {
    macro_rules! all {
        ($($error:ty),* $(,)?) => { vec![$(schemas.subschema_for::<$error>().into()),*] };
    }
    all![
        error::ApiError,
        config::SettingError,
        safelight_library::drill::error::DrillError,
        failure::NodeError,
        catalogs::ListsError,
        home_disk::HomeDiskError,
        inbox::InboxError,
        safelight_library::ingest::error::IngestError,
        safelight_commands::invite::error::InvitingError,
        links::LinkError,
        landing::LandingError,
        safelight_library::landing::error::ReceiveError,
        lost::LostError,
        moved::MovedError,
        notify::NotifyError,
        phrase::PhraseError,
        phrase_check::CheckError,
        plan::PlanError,
        safelight_commands::remove::error::RemoveError,
        safelight_library::restore::error::RestoringError,
        rights::RightsError,
        pending::MoveError,
        safelight_commands::trash::error::TrashError,
        safelight_commands::verify::error::VerifyError,
        safelight_commands::volume::error::VolumeError,
        watch::WatchError,
        crate::error::WebError,
        people::PeopleError,
        resolve::NameError,
        checkout::error::WorkingError,
        safelight_commands::thin::ThinError,
        safelight_commands::guests::GuestError,
        safelight_commands::takeover::TakeoverError,
        safelight_library::folders::FolderError,
        safelight_bucket::BucketError,
    ]
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Every `$ref` below a value.
    fn references(value: &Value, found: &mut BTreeSet<String>) {
        match value {
            Value::Object(fields) => {
                found.extend(fields.get("$ref").and_then(Value::as_str).map(str::to_owned));
                fields.values().for_each(|value| references(value, found));
            }
            Value::Array(values) => values.iter().for_each(|value| references(value, found)),
            _ => {}
        }
    }

    #[test]
    fn every_command_has_its_document_and_nothing_is_missing() {
        let described = describe();
        let command = &described["paths"]["/api/v1/command"]["post"];
        let documents = command["x-documents"].as_object().expect("documents");
        for name in ["ingest", "status", "volume-add", "rule-set", "config-get"] {
            assert!(documents.contains_key(name), "no {name} among {:?}", documents.keys());
        }
        let schemas = described["components"]["schemas"].as_object().expect("schemas");
        let mut found = BTreeSet::new();
        references(&described, &mut found);
        assert!(found.len() > 50, "{found:?}");
        for reference in found {
            let name = reference.strip_prefix("#/components/schemas/").expect("one of ours");
            assert!(schemas.contains_key(name), "{reference} leads nowhere");
        }
        let text = command["x-errors"].to_string() + &schemas["NameError"].to_string();
        assert!(text.contains("no-shoot"), "{text}");
    }
}
