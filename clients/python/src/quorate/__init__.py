"""Service registration, discovery and dynamic configuration with Quorate."""

import pkgutil as _pkgutil

from ._asgi import ASGIMiddleware
from ._client import Client
from ._document import Document
from ._errors import QuorateError
from ._instance import Instance
from ._service import Service
from ._wsgi import WSGIMiddleware

# Stubs that are generated from the .proto files are in quorate/v1, in another directory that this package would hide.
__path__ = _pkgutil.extend_path(__path__, __name__)

__all__ = ["ASGIMiddleware", "Client", "Document", "Instance", "QuorateError", "Service", "WSGIMiddleware"]
