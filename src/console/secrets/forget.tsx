import type { DocumentSummary } from '../../wire/http/documents.js';
import { api } from '../data/api.js';
import { WriteDialog } from '../ui/write-dialog.js';

export function ForgetDialog({
  of: { namespace, key, version },
  onClose,
}: {
  of: DocumentSummary;
  onClose: () => void;
}) {
  return (
    <WriteDialog
      title={`Forget version ${version}?`}
      button="Empty it for good"
      busy="Emptying…"
      harms
      whether="the version was emptied"
      send={() => api('POST /forget/{namespace}/{key...}', { namespace, key, version })}
      onClose={onClose}
    >
      <p>
        Its text is emptied; author, comment and time stay. Backups still have it, and so do older revisions until they
        are compacted. If it held a password, change that too.
      </p>
    </WriteDialog>
  );
}
