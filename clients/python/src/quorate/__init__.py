"""Service registration, discovery and dynamic configuration with Quorate."""

from ._client import Client
from ._document import Document
from ._errors import QuorateError
from ._instance import Instance
from ._middleware import ASGIMiddleware, WSGIMiddleware
from ._service import Service

__all__ = ["ASGIMiddleware", "Client", "Document", "Instance", "QuorateError", "Service", "WSGIMiddleware"]
