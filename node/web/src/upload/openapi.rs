//! Uploads and WebDAV, described for programs.

use serde_json::{Map, Value, json};

use super::tus::PIECE;

/// Their entries in the `paths` of OpenAPI.
pub fn paths() -> Map<String, Value> {
    let all = [
        ("/api/v1/uploads", uploads()),
        ("/api/v1/uploads/{id}", upload()),
        ("/upload", form()),
        ("/dav/{path}", dav()),
    ];
    all.into_iter().map(|(path, item)| (path.to_owned(), item)).collect()
}

fn parameter(place: &str, name: &str, description: &str) -> Value {
    json!({"in": place, "name": name, "required": true, "description": description, "schema": {"type": "string"}})
}

fn version() -> Value {
    parameter("header", "Tus-Resumable", "1.0.0")
}

fn uploads() -> Value {
    let length = parameter("header", "Upload-Length", "Bytes of the file");
    let about = "`filename`, `shoot` and, if known, `modified` (milliseconds since 1970), in Base64";
    let begin = [version(), length, parameter("header", "Upload-Metadata", about)];
    json!({
        "options": operation("Says what is supported of tus", &[], "204", "`Tus-Version`, `Tus-Extension`, `Tus-Max-Size`"),
        "post": operation("Begins an upload by tus 1.0; for assistants and owners", &begin, "201", "`Location`, `Upload-Expires`"),
        "get": operation("Counts your finished uploads that are not in the library yet", &[], "200", "JSON: `waiting_files`, `trouble`"),
    })
}

fn upload() -> Value {
    let offset = parameter("header", "Upload-Offset", "Bytes that were received so far");
    let add = operation("Adds bytes", &[offset], "204", "All up to `Upload-Offset` is on the disk");
    json!({
        "parameters": [parameter("path", "id", "From `Location`"), version()],
        "head": operation("Says how far an upload is", &[], "200", "`Upload-Offset`, `Upload-Length`"),
        "patch": with_body(add, PIECE, json!({})),
        "delete": operation("Gives an upload up", &[], "204", "It is removed, unless it is whole"),
    })
}

fn form() -> Value {
    let fields = json!({"type": "object", "properties": {"shoot": {"type": "string"}, "files": {"type": "array", "items": {}}}});
    let send = operation(
        "Receives files in one request; `shoot` comes first",
        &[],
        "200",
        "A page that counts them",
    );
    json!({"post": with_body(send, "multipart/form-data", fields)})
}

fn dav() -> Value {
    let put = operation(
        "Receives a file below `drop/FOLDER`",
        &[],
        "2XX",
        "It is on the disk, and will be taken in",
    );
    json!({
        "description": "WebDAV (RFC 4918): also OPTIONS and PROPFIND, and below `drop/FOLDER` MKCOL, MOVE, PROPPATCH, LOCK and UNLOCK",
        "parameters": [parameter("path", "path", "`library/SHOOT/FILE` or `drop/FOLDER/FILE`")],
        "get": operation("Gives a file", &[], "2XX", "All of it, or its `Range`"),
        "put": with_body(put, "application/octet-stream", json!({})),
        "delete": operation("Takes a name off the list below `drop/FOLDER`", &[], "204", "The library keeps the file"),
    })
}

pub fn operation(summary: &str, parameters: &[Value], status: &str, answer: &str) -> Value {
    json!({
        "summary": summary,
        "security": [{"token": []}, {"person": []}],
        "parameters": parameters,
        "responses": {status: {"description": answer}, "default": {"description": "Refused"}},
    })
}

pub fn with_body(mut operation: Value, media_type: &str, schema: Value) -> Value {
    operation["requestBody"] = json!({"required": true, "content": {media_type: {"schema": schema}}});
    operation
}
