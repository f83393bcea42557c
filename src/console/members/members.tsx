import { useState } from 'preact/hooks';
import type { Cluster, Member } from '../../wire/http/cluster.js';
import { cluster as clusterStore } from '../data/cluster.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { duration } from '../text/times.js';
import { count, number, sentence, size } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Fact, Head, Section } from '../ui/layout.js';
import { Notice } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { Advice, LastResort } from './advice.js';
import { HandOver } from './hand-over.js';
import { MemberTable } from './member-table.js';
import {
  alarmsOf,
  clusterHeading,
  isUnwell,
  marginText,
  memberHeading,
  memberName,
  quorumText,
  votes,
} from './verdict.js';

/** Who leads, who lags, is it safe, what now? @param props.name of the one member that is asked about */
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
  const aboutOne = chosen ? memberHeading(chosen) : `${name} is not a member`;
  const handOver = may.members && cluster.hasQuorum && voting > 1 && (
    <Button writes onClick={() => setHanding(true)}>
      Hand leadership over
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
          <b class="dot-bad">{marginText(cluster)}</b>
        ) : (
          marginText(cluster)
        )}
      </Head>
      <Notices cluster={cluster} />
      <MemberTable cluster={cluster} detail="all" />
      {(chosen ? [chosen] : cluster.members).filter(isUnwell).map((member) => (
        <Advice key={member.id} member={member} cluster={cluster} />
      ))}
      {!cluster.hasQuorum && voting < cluster.majority && <LastResort cluster={cluster} />}
      {chosen && <Details member={chosen} cluster={cluster} />}
      {handing && <HandOver cluster={cluster} onClose={() => setHanding(false)} />}
    </>
  );
}

function Notices({ cluster }: { cluster: Cluster }) {
  return (
    <>
      {alarmsOf(cluster).map(({ key, title, message }) => (
        <Notice key={key} tone="bad" title={title}>
          {sentence(message)}
        </Notice>
      ))}
      {cluster.members.some(({ state }) => state === 'unknown') && (
        <Notice>
          The other members' figures appear once all run this version and <code>quorate cluster upgrade</code> has
          raised the level.
        </Notice>
      )}
    </>
  );
}

function Details({ member, cluster }: { member: Member; cluster: Cluster }) {
  const { report } = member;
  return (
    <Section
      title={`${memberName(member)} ${member.state === 'silent' ? 'as it was last heard' : 'in detail'}`}
      class="advice"
    >
      <dl class="facts">
        <Fact name="Clients connect to" mono>
          {member.clientAddress}
        </Fact>
        <Fact name="Members connect to" mono>
          {member.peerAddress}
        </Fact>
        {report && (
          <>
            <Fact name="Started">
              <Time at={report.startedAtMs} as="clock" />
            </Fact>
            <Fact name="Version">
              {report.version}, knows level {report.knownLevel}; the cluster is at level {cluster.level}
            </Fact>
            <Fact name="Raft">
              {report.role} in term {number(report.term)}; committed up to entry {number(report.commitIndex)}, applied
              up to {number(report.appliedIndex)}
            </Fact>
            <Fact name="Holds">
              {count(report.keys, 'key')} and {count(report.leases, 'lease')}, at revision {number(report.revision)}
            </Fact>
            <Fact name="Serves">{count(report.watchers, 'watch', 'watches')}</Fact>
            <Fact name="Memory">
              {size(report.memoryBytes)}, of which data {size(report.dataBytes)}
            </Fact>
            <Fact name="Disk">
              {size(report.diskBytes)}
              {report.syncMs !== undefined && `; 99 % of syncs within ${duration(report.syncMs)}`}
            </Fact>
          </>
        )}
      </dl>
    </Section>
  );
}
