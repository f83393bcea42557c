import { useState } from 'preact/hooks';
import type { ClusterCondition } from '../../base/conditions/condition.js';
import type { ServiceName } from '../../wire/http/services.js';
import { api } from '../data/api.js';
import { evacuationOf, evacuations } from '../data/conditions.js';
import { covers, useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useAuthor } from '../documents/permissions.js';
import { list, quoted } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { WriteDialog } from '../ui/write-dialog.js';

/** Shows the evacuation of one service or, without `service`, all evacuations. */
export function EvacuationNotices({ service }: { service?: ServiceName }) {
  const shown = useStore(evacuations).filter((each) => !service || evacuationOf([each], service));
  return (
    <>
      {shown.map((each) => (
        <Notice key={each.subject} tone="freeze" icon="swap" actions={<ReturnButton evacuation={each} />}>
          <strong>{each.title}.</strong> Evacuated{each.author && ` by ${each.author}`} since{' '}
          <Time at={each.sinceMs ?? 0} as="clock" />
          {quoted(each.reason ?? '')}. Local instances get traffic only while no remote one is healthy.
        </Notice>
      ))}
    </>
  );
}

function ReturnButton({ evacuation: { subject, namespace = '', affected = [] } }: { evacuation: ClusterCondition }) {
  const [isOpen, setOpen] = useState(false);
  const author = useAuthor();
  const pattern = subject.slice(namespace.length + 1);
  if (!covers(useSession().may.manageServices, namespace, pattern)) return null;
  return (
    <>
      <Button writes onClick={() => setOpen(true)}>
        End evacuation<span class="hidden"> of {subject}</span>
      </Button>
      {isOpen && (
        <WriteDialog
          title={`End the evacuation of ${subject}?`}
          button="End evacuation"
          busy="Ending…"
          whether="the evacuation was ended"
          send={(requestId) =>
            api('DELETE /evacuations/{namespace}/{pattern}', { namespace, pattern, author, requestId })
          }
          onClose={() => setOpen(false)}
        >
          <p>
            Healthy local instances{affected.length > 0 && ` of ${list(affected, 5)}`} get traffic again at once, as
            with <code>quorate region return</code>. The remote ones are drained once enough local ones have been
            healthy for 30 seconds.
          </p>
        </WriteDialog>
      )}
    </>
  );
}
