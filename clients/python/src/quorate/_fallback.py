"""Does the work of a poll with the plain routes of 0.4.0, whose members take neither counts nor exit causes."""

import base64
import re
from collections.abc import Callable
from functools import partial
from typing import Any
from urllib.parse import quote, urlencode

from ._channel import Channel, Response, json_of
from ._errors import QuorateError

INTERVAL_SECONDS = 1
# How long to keep to these routes before checking whether the members have been upgraded.
RETRY_SECONDS = 60


def is_needed(error: Exception) -> bool:
    return isinstance(error, QuorateError) and error.status is None and "404 page not found" in str(error)


def poll(channel: Channel, body: dict[str, Any]) -> dict[str, Any]:
    documents, services = [], []
    for report in body["services"]:
        query = {"balanced": "true", "zone": body["zone"]}
        if not body["leaving"]:
            services += _fetch(channel, "services", report, query, "", _instances_of)
    for report in body["documents"]:
        query = {"consumer": body["consumer"]}
        # The ETag confirms a version, and so does a request that has neither an ETag nor a wait.
        etag = report["tag"] if report["tag"].isdigit() and not report.get("pending") else ""
        if etag and "rejected" in report:
            query |= {"rejected": report["rejected"], "using": report["using"]}
        if body["leaving"] and body["exit"]["cause"] != "crash":
            query["leaving"] = "true"
        elif not etag:
            query["wait"] = "1ms"
        for update in _fetch(channel, "config", report, query, etag, _version_of):
            # These routes do not name the release, so compare with the stable version.
            if "version" in update and _fetch(channel, "config", update, {}, update["tag"], _version_of):
                update["release"] = 1
            documents.append(update)
    return {"documents": documents, "services": services}


def _fetch(
    channel: Channel,
    route: str,
    report: dict[str, Any],
    query: dict[str, Any],
    etag: str,
    content_of: Callable[[Response], dict[str, Any]],
) -> list[dict[str, Any]]:
    """Returns the update, if there is one."""
    update = channel.get(f"{route}/{quote(report['name'])}?{urlencode(query)}", etag, partial(_read, content_of))
    return [] if update["tag"] == report["tag"] else [{"name": report["name"], **update}]


def _read(content_of: Callable[[Response], dict[str, Any]], response: Response, hint: str) -> dict[str, Any]:
    if response.status not in (200, 304):
        try:
            json_of(response, hint)
        except QuorateError as error:
            message = str(error).removeprefix(f"HTTP {error.status}: ")
            failure = {"status": error.status, "reason": error.reason, "message": message}
            return {"tag": response.etag or f"!{error.reason}", "error": failure}
    if not re.fullmatch(r"[0-9a-f]{1,64}", response.etag):
        raise ValueError("invalid ETag")
    return {"tag": response.etag, **(content_of(response) if response.status == 200 else {})}


def _version_of(response: Response) -> dict[str, Any]:
    return {"version": int(response.etag), "value": base64.b64encode(response.content)}


def _instances_of(response: Response) -> dict[str, Any]:
    return {"instances": json_of(response, "")["instances"]}
