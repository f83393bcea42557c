"""HTTP helpers shared by both services: JSON requests, responses and errors."""

import json
import logging
from typing import Any

from flask import Flask, Response, abort, request
from werkzeug.exceptions import HTTPException
from werkzeug.serving import make_server

# Keeps the product of two operands finite, for integers and floats alike.
LARGEST = 1e150


def new_app(name: str) -> Flask:
    app = Flask(name)
    app.register_error_handler(HTTPException, error_as_json)
    return app


def error_as_json(error: HTTPException) -> Response:
    response = Response(json.dumps({"error": error.description}), mimetype="application/json")
    response.status_code = error.code or 500
    return response


def json_object() -> dict[str, Any]:
    """Returns the JSON body, regardless of its Content-Type."""
    try:
        body = json.loads(request.get_data())
    except (ValueError, RecursionError):
        abort(400, "The body must be JSON.")
    if not isinstance(body, dict):
        abort(400, "The body must be a JSON object.")
    return body


def factors() -> tuple[float, float]:
    """Returns the numbers x and y from the request body."""
    body = json_object()
    return number(body, "x"), number(body, "y")


def number(body: dict[str, Any], field: str) -> float:
    if field not in body:
        abort(400, f"{field} is missing.")
    value = body[field]
    # Python treats True as a number, and NaN fails every comparison.
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not abs(value) <= LARGEST:
        abort(400, f"{field} must be a number between -{LARGEST} and {LARGEST}.")
    return value


def serve(app: Flask, port: int) -> None:
    """Prints a line once listening. Requests are not logged, because Consul checks every second."""
    logging.getLogger("werkzeug").setLevel(logging.WARNING)
    server = make_server("127.0.0.1", port, app, threaded=True)
    print(f"{app.name} listens on 127.0.0.1:{server.port}", flush=True)
    server.serve_forever()
