import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Cluster } from '../../wire/http/cluster.js';
import { cluster } from '../data/cluster.js';
import { lostSince, reopenStream, retryAt } from '../data/live.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Icon } from '../ui/icon.js';
import { Time } from '../ui/time.js';
import { hrefWith, useArea } from './router.js';

/** Under the bar, whenever what is shown may not be true. */
export function Strap() {
  const { member } = useSession();
  const since = useStore(lostSince);
  const known = useStore(cluster);
  const area = useArea();
  const own = known?.members.find(({ name }) => name === member);
  if (since !== undefined)
    return (
      <Warning
        actions={
          <>
            <Button onClick={reopenStream}>Try now</Button>
            {known && <OtherMember of={known} />}
          </>
        }
      >
        <b>
          No answer from {member} since <Time at={since} as="clock" />.
        </b>{' '}
        What you see is from then. <NextTry />
      </Warning>
    );
  if (!known) return null;
  if (!known.hasQuorum)
    // The overview and the members say so in their headings.
    return area === undefined || area === 'members' ? null : (
      <Warning
        actions={
          <a class="button" href="/members">
            Look at the members
          </a>
        }
      >
        <b>Nothing can be written. Reads may be old.</b> {member} is in touch with no leader.
      </Warning>
    );
  if (own?.state !== 'behind') return null;
  return (
    <Warning actions={<OtherMember of={known} />}>
      <b>What you see may be old.</b> It comes from {member}, which is{' '}
      <span aria-hidden="true">{count(own.behind, 'entry', 'entries')}</span> behind.
    </Warning>
  );
}

function Warning({ actions, children }: { actions: ComponentChildren; children: ComponentChildren }) {
  return (
    <div class="strap" role="alert">
      <Icon name="warn" />
      <p>{children}</p>
      <span class="actions">{actions}</span>
    </div>
  );
}

function OtherMember({ of }: { of: Cluster }) {
  const other = of.members.find(
    ({ name, state }) => name !== of.servedBy && (state === 'upToDate' || state === 'unknown'),
  );
  if (!other) return null;
  return (
    <a class="button" href={`${location.protocol}//${other.clientAddress}${hrefWith({})}`}>
      Go on with {other.name}
    </a>
  );
}

/** Hidden from screen readers, which would read the whole alert each second. */
function NextTry() {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  const seconds = Math.ceil((useStore(retryAt) - Date.now()) / 1000);
  return <span aria-hidden="true">{seconds > 0 ? `Next try in ${seconds} s.` : 'Trying…'}</span>;
}
