import { useState } from 'preact/hooks';
import { memberTitle } from '../../base/conditions/members.js';
import type { Cluster, Member } from '../../wire/http/cluster.js';
import { cluster as clusterStore } from '../data/cluster.js';
import { conditions } from '../data/conditions.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { duration } from '../text/times.js';
import { count, number, sentence, size } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Fact, Head, Section } from '../ui/layout.js';
import { Notice } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { Advice, LastResort } from './advice.js';
import { MemberTable } from './member-table.js';
import {
  clusterHeading,
  faultToleranceText,
  hasStalledDisk,
  isUnhealthy,
  memberName,
  quorumText,
  votes,
} from './status-text.js';
import { TransferLeadership } from './transfer-leadership.js';

/**
 * The members page: leadership, lag, fault tolerance and troubleshooting.
 * @param props.name The member to show in detail, if any.
 */
export function Members({ name }: { name: string | undefined }) {
  const cluster = useStore(clusterStore);
  const { may } = useSession();
  const [handing, setHanding] = useState(false);
  if (!cluster)
    return (
      <>
        <Head title={name ?? 'Members'} />
        <MemberTable cluster={undefined} detail="all" />
      </>
    );

  const chosen = cluster.members.find((member) => memberName(member) === name);
  const voting = cluster.members.filter(votes).length;
  const stalled = cluster.members.filter((member) => !member.learner && hasStalledDisk(member)).length;
  const aboutOne = chosen ? memberTitle(chosen) : `${name} is not a member`;
  const handOver = may.members && cluster.hasQuorum && voting > 1 && (
    <Button writes onClick={() => setHanding(true)}>
      Transfer leadership
    </Button>
  );
  return (
    <>
      <Head
        title={name ?? 'Members'}
        heading={name && cluster.hasQuorum ? aboutOne : clusterHeading(cluster)}
        crumbs={name ? [['Members', '/members']] : undefined}
        actions={handOver}
      >
        {quorumText(cluster)}{' '}
        {cluster.canLose === 0 && voting < cluster.voters ? (
          <b class="dot-bad">{faultToleranceText(cluster)}</b>
        ) : (
          faultToleranceText(cluster)
        )}
      </Head>
      <Notices cluster={cluster} />
      <MemberTable cluster={cluster} detail="all" />
      {(chosen ? [chosen] : cluster.members).filter(isUnhealthy).map((member) => (
        <Advice key={member.id} member={member} cluster={cluster} />
      ))}
      {!cluster.hasQuorum && voting + stalled < cluster.majority && <LastResort cluster={cluster} />}
      {chosen && <Details member={chosen} cluster={cluster} />}
      {handing && <TransferLeadership cluster={cluster} onClose={() => setHanding(false)} />}
    </>
  );
}

function Notices({ cluster }: { cluster: Cluster }) {
  const alarms = useStore(conditions).data?.filter(({ kind }) => kind === 'alarm') ?? [];
  return (
    <>
      {alarms.map(({ subject, title, message }) => (
        <Notice key={subject} tone="bad" title={title}>
          {sentence(message)}
        </Notice>
      ))}
      {cluster.members.some(({ state }) => state === 'unknown') && (
        <Notice>Some members have not reported their metrics. They may be too busy.</Notice>
      )}
    </>
  );
}

function Details({ member, cluster }: { member: Member; cluster: Cluster }) {
  const { report } = member;
  return (
    <Section title={`${memberName(member)} ${member.state === 'silent' ? 'when last seen' : 'details'}`} class="advice">
      <dl class="facts">
        <Fact name="Client address" mono>
          {member.clientAddress}
        </Fact>
        <Fact name="Peer address" mono>
          {member.peerAddress}
        </Fact>
        {report && (
          <>
            <Fact name="Started">
              <Time at={report.startedAtMs} as="clock" />
            </Fact>
            <Fact name="Version">
              {report.version}, supports feature level {report.knownLevel}; the cluster is at level {cluster.level}
            </Fact>
            <Fact name="Raft">
              {report.role} in term {number(report.term)}; commit index {number(report.commitIndex)}, applied index{' '}
              {number(report.appliedIndex)}
            </Fact>
            <Fact name="Data">
              {count(report.keys, 'key')} and {count(report.leases, 'lease')}, at revision {number(report.revision)}
            </Fact>
            <Fact name="Watches">{number(report.watchers)}</Fact>
            <Fact name="Memory">
              {size(report.memoryBytes)}, including data: {size(report.dataBytes)}
            </Fact>
            <Fact name="Disk">
              {size(report.diskBytes)}
              {report.diskFreeBytes !== undefined && `, ${size(report.diskFreeBytes)} free`}
              {report.syncMs !== undefined && `; p99 sync latency ${duration(report.syncMs)}`}
            </Fact>
          </>
        )}
      </dl>
    </Section>
  );
}
