import type { DocumentSummary } from '../../wire/http/documents.js';
import { api } from '../data/api.js';
import { WriteDialog } from '../ui/write-dialog.js';

export function RedactDialog({
  of: { namespace, key, version },
  onClose,
}: {
  of: DocumentSummary;
  onClose: () => void;
}) {
  return (
    <WriteDialog
      title={`Redact version ${version}?`}
      button="Redact permanently"
      busy="Redacting…"
      harms
      whether="the version was redacted"
      send={() => api('POST /forget/{namespace}/{key...}', { namespace, key, version })}
      onClose={onClose}
    >
      <p>
        The content is erased; the author, comment and time are kept. Backups still contain it, as do older revisions
        until they are compacted. If it contained a password, change that password too.
      </p>
    </WriteDialog>
  );
}
