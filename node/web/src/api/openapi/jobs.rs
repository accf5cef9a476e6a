//! The routes for programs that sign in, as OpenAPI describes them.

use safelight_commands::Request;
use schemars::SchemaGenerator;
use serde_json::{Map, Value, json};

use crate::job::JobDoc;
use crate::upload::openapi::{self, operation, with_body};

/// Their entries in `paths`.
pub fn paths(schemas: &mut SchemaGenerator) -> Map<String, Value> {
    let (request, job) = (schemas.subschema_for::<Request>(), schemas.subschema_for::<JobDoc>());
    let id = [json!({"name": "id", "in": "path", "required": true, "schema": {"type": "string"}})];
    let telling = |summary, parameters, status: &str, media_type: &str| {
        let mut telling = operation(summary, parameters, status, "How the job stands");
        telling["responses"][status]["content"] = json!({media_type: {"schema": job}});
        telling
    };
    let start =
        telling("Begins a command as a job; `Location` has its address", &[], "201", "application/json");
    let look = telling("Says how a job stands", &id, "200", "application/json");
    let stop = operation("Stops a job", &id, "202", "It ends at its next safe point");
    let events = telling(
        "Sends an event now and at each change, until the job has ended",
        &id,
        "200",
        "text/event-stream",
    );
    let mut paths = openapi::paths();
    paths
        .insert("/api/v1/jobs".into(), json!({"post": with_body(start, "application/json", request.into())}));
    paths.insert("/api/v1/jobs/{id}".into(), json!({"get": look, "delete": stop}));
    paths.insert("/api/v1/jobs/{id}/events".into(), json!({"get": events}));
    paths
}
