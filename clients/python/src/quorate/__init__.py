"""Service registration, discovery and dynamic configuration with Quorate."""

from ._asgi import ASGIMiddleware
from ._client import Client
from ._document import Document
from ._errors import QuorateError
from ._instance import Instance
from ._service import Service
from ._wsgi import WSGIMiddleware

__all__ = ["ASGIMiddleware", "Client", "Document", "Instance", "QuorateError", "Service", "WSGIMiddleware"]
