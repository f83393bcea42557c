"""The TLS context for the files that the environment names. They are reread, so that they can be renewed."""

import os
import ssl
from contextlib import suppress
from pathlib import Path


class TlsFiles:
    def __init__(self) -> None:
        self._ca, self._cert, self._key = (
            Path(name).absolute() if (name := os.environ.get(variable)) else None
            for variable in ("QUORATE_CACERT", "QUORATE_CERT", "QUORATE_KEY")
        )
        if bool(self._cert) != bool(self._key):
            raise ValueError("set both QUORATE_CERT and QUORATE_KEY, or neither")
        self._contents = self._read()
        self.context = ssl.create_default_context(cafile=self._ca)
        self._add_certificate(self.context)

    def reread(self) -> ssl.SSLContext:
        """The last context stays if a file is missing or incomplete, or the key does not match, as in a rotation."""
        with suppress(OSError):
            if (contents := self._read()) != self._contents:
                is_rereadable = self._ca is None or self._ca.is_file()
                context = ssl.create_default_context(cafile=self._ca) if is_rereadable else self._with_same_cas()
                self._add_certificate(context)
                self.context, self._contents = context, contents
        return self.context

    def recreate(self) -> None:
        """Replaces the context with one of the current `ssl` module, which gevent may have patched."""
        # The files may have been pipes, or be unreadable now that the worker has dropped its privileges.
        self.context = self._with_same_cas()
        try:
            self._add_certificate(self.context)
        except OSError:
            self._contents = []

    def _with_same_cas(self) -> ssl.SSLContext:
        cas = b"".join(self.context.get_ca_certs(binary_form=True)) if self._ca else None
        return ssl.create_default_context(cafile=None if cas else self._ca, cadata=cas)

    def _add_certificate(self, context: ssl.SSLContext) -> None:
        if self._cert:
            # Without a password, OpenSSL would ask for that of an encrypted key on the terminal.
            context.load_cert_chain(self._cert, self._key, password="")

    def _read(self) -> list[bytes]:
        # A pipe can be read only once.
        return [each.read_bytes() for each in (self._ca, self._cert, self._key) if each and each.is_file()]
