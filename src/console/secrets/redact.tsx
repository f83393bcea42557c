import { useState } from 'preact/hooks';
import { copyText, type ValueCopy } from '../../base/documents/value-copy.js';
import type { DocumentSummary } from '../../wire/http/documents.js';
import { api } from '../data/api.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { WriteDialog } from '../ui/write-dialog.js';

export function RedactDialog({
  of: { namespace, key, version },
  onClose,
}: {
  of: DocumentSummary;
  onClose: () => void;
}) {
  const [copies, setCopies] = useState<readonly ValueCopy[]>();
  if (copies)
    return (
      <Dialog
        title={`Version ${version} had copies`}
        onClose={onClose}
        actions={<Button onClick={onClose}>Close</Button>}
      >
        <ul>
          {copies.map(copyText).map((text) => (
            <li key={text} class="breaks">
              {text}
            </li>
          ))}
        </ul>
      </Dialog>
    );
  const send = async () => {
    const result = await api('POST /forget/{namespace}/{key...}', { namespace, key, version });
    if (result.copies) setCopies(result.copies);
    else onClose();
  };
  return (
    <WriteDialog
      title={`Redact version ${version}?`}
      button="Redact permanently"
      busy="Redacting…"
      harms
      whether="the version was redacted"
      send={send}
      onDone={() => {}}
      onClose={onClose}
    >
      <p>
        The content is erased, also from old rollbacks of it and old versions that were merged from it. The author,
        comment and time are kept. Backups still contain it, as do older revisions until they are compacted. If it
        contained a password, change that password too.
      </p>
    </WriteDialog>
  );
}
