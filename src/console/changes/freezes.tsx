import { useState } from 'preact/hooks';
import { api } from '../data/api.js';
import { useFreezes } from '../data/conditions.js';
import { useSession } from '../data/session.js';
import { quoted } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { WriteDialog } from '../ui/write-dialog.js';

/** Shows the freeze of one namespace or, without `namespace`, all freezes. */
export function FreezeNotices({ namespace }: { namespace?: string | undefined }) {
  const { admin } = useSession().may;
  const freezes = useFreezes().filter((each) => !namespace || each.namespace === namespace);
  return (
    <>
      {freezes.map((freeze) => (
        <Notice key={freeze.namespace} tone="freeze" actions={admin && <UnfreezeButton namespace={freeze.namespace} />}>
          <strong>
            {freeze.namespace} is frozen until <Time at={freeze.untilMs} as="clock" />
          </strong>
          {freeze.author && `, by ${freeze.author}`}
          {quoted(freeze.reason)}. Only rollbacks, overrides and changes to instances are accepted.
        </Notice>
      ))}
    </>
  );
}

function UnfreezeButton({ namespace }: { namespace: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button writes onClick={() => setOpen(true)}>
        End freeze<span class="hidden"> of {namespace}</span>
      </Button>
      {isOpen && (
        <WriteDialog
          title={`End the freeze of ${namespace}?`}
          button="End freeze"
          busy="Ending…"
          whether="the freeze was ended"
          send={(requestId) => api('DELETE /freezes/{namespace}', { namespace, requestId })}
          onClose={() => setOpen(false)}
        >
          <p>Changes are accepted again. Releases continue, and scheduled changes that are due are published.</p>
        </WriteDialog>
      )}
    </>
  );
}
