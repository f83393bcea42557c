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

/** A banner below the top bar, shown whenever the displayed data may be stale. */
export function StaleBanner() {
  const session = useSession();
  const since = useStore(lostSince);
  const known = useStore(cluster);
  const area = useArea();
  // Behind a balancer, the session may have come from another member.
  const member = known?.servedBy ?? session.member;
  const own = known?.members.find(({ name }) => name === member);
  if (since !== undefined)
    return (
      <Warning
        actions={
          <>
            <Button onClick={reopenStream}>Retry now</Button>
            {known && <OtherMember of={known} />}
          </>
        }
      >
        <b>
          No response from {member} since <Time at={since} as="clock" />.
        </b>{' '}
        The data shown is from that time. <NextTry />
      </Warning>
    );
  if (!known) return null;
  if (!known.hasQuorum)
    // Skip the banner on the overview and members pages, whose headings already report the loss of quorum.
    return area === undefined || area === 'members' ? null : (
      <Warning
        actions={
          <a class="button" href="/members">
            View members
          </a>
        }
      >
        <b>No quorum: writes fail and reads may be stale.</b> {member} cannot reach a leader.
      </Warning>
    );
  if (own?.state !== 'behind') return null;
  return (
    <Warning actions={<OtherMember of={known} />}>
      <b>The data shown may be stale.</b> It comes from {member}, which is{' '}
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
      Switch to {other.name}
    </a>
  );
}

/** The retry countdown. Hidden from screen readers, which would otherwise reread the alert every second. */
function NextTry() {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  const seconds = Math.ceil((useStore(retryAt) - Date.now()) / 1000);
  return <span aria-hidden="true">{seconds > 0 ? `Retrying in ${seconds} s.` : 'Retrying…'}</span>;
}
