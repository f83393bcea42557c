import type { ComponentChildren } from 'preact';
import { quotaWarning } from '../../base/conditions/members.js';
import type { Cluster, Member, MemberReport } from '../../wire/http/cluster.js';
import { href } from '../frame/router.js';
import { duration } from '../text/times.js';
import { number, size } from '../text/words.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { memberName, slowDiskText } from './status-text.js';

export function MemberTable({ cluster, detail }: { cluster: Cluster | undefined; detail: 'least' | 'all' }) {
  const { name, role, state, applied, sync, disk, memory, address, version, uptime } = columnsOf(cluster);
  const columns = {
    least: [name, role, state],
    all: [name, role, state, applied, sync, disk, memory, address, version, uptime],
  }[detail];
  return (
    <Table label="Members" class="members" columns={columns} rows={cluster?.members} keyOf={({ id }) => String(id)} />
  );
}

function columnsOf(cluster: Cluster | undefined) {
  const quota = cluster?.quotaBytes;
  return {
    name: {
      title: 'Member',
      names: true,
      cell: (member) => <a href={href(['members', memberName(member)])}>{memberName(member)}</a>,
    },
    role: { title: 'Role', cell: (member) => <Role member={member} leader={cluster?.leader} /> },
    state: { title: 'State', cell: (member) => <MemberState member={member} led={cluster?.hasQuorum} /> },
    applied: { title: 'Applied', class: 'opt nowrap', cell: (member) => <Applied member={member} /> },
    sync: {
      title: 'Disk sync (p99)',
      class: 'num opt',
      cell: reported(
        ({ syncMs }, member) =>
          syncMs !== undefined &&
          (cluster && slowDiskText(member, cluster) ? <State tone="warn">{duration(syncMs)}</State> : duration(syncMs)),
      ),
    },
    disk: { title: 'Disk', class: 'num opt', cell: reported(({ diskBytes }) => size(diskBytes)) },
    memory: {
      title: 'Memory quota',
      class: 'num opt',
      cell: reported(({ dataBytes }) => (
        <>
          {quota !== undefined && (
            <Meter share={dataBytes / quota} kind={dataBytes >= quotaWarning * quota ? 'roomy warn' : 'roomy'} />
          )}
          {size(dataBytes)} {quota !== undefined && <span class="faint">of {size(quota)}</span>}
        </>
      )),
    },
    address: { title: 'Client address', class: 'opt', cellClass: 'mono', cell: (member) => member.clientAddress },
    version: { title: 'Version', class: 'opt roomy', cellClass: 'mono', cell: ({ report }) => report?.version },
    uptime: {
      title: 'Uptime',
      class: 'num opt roomy',
      cellClass: 'quiet',
      cell: reported(({ startedAtMs }) => <Time at={startedAtMs} as="span" />),
    },
  } satisfies Record<string, Column<Member>>;
}

/** Hides the figures of an unreachable member, which would otherwise look current. */
function reported(cell: (report: MemberReport, member: Member) => ComponentChildren) {
  return (member: Member) => member.report && member.state !== 'silent' && cell(member.report, member);
}

function Role({ member, leader }: { member: Member; leader: string | undefined }) {
  if (member.learner) return <span>{member.readReplica ? 'read replica' : 'learner'}</span>;
  if (member.state === 'silent') return <span class="faint">unknown</span>;
  return member.name === leader ? <b>leader</b> : <span>{member.report?.role ?? 'voter'}</span>;
}

function MemberState({
  member: { state, report, learner, silentSinceMs },
  led,
}: {
  member: Member;
  led: boolean | undefined;
}) {
  if (state === 'silent')
    return (
      <State tone="bad">
        <span>
          unreachable
          {silentSinceMs !== undefined && (
            <>
              , <Time at={silentSinceMs} as="span" />
            </>
          )}
        </span>
      </State>
    );
  if (report?.diskStalled) return <State tone="bad">disk stalled</State>;
  if (report?.steppedAside) return <State tone="warn">stepped aside</State>;
  if (report?.recovering) return <State tone="warn">recovering</State>;
  // Without a leader, lag cannot be measured.
  if (!led) return <State tone="warn">no leader</State>;
  if (state === 'behind')
    return learner ? (
      <State tone="ok" icon="start">
        catching up
      </State>
    ) : (
      <State tone="warn">behind</State>
    );
  return <State tone="ok">{state === 'unknown' ? 'connected' : 'up to date'}</State>;
}

function Meter({ share, kind }: { share: number; kind: string }) {
  return (
    <span class={`meter ${kind}`} aria-hidden="true">
      <i style={{ width: `${share * 100}%` }} />
    </span>
  );
}

function Applied({ member: { state, report, behind } }: { member: Member }) {
  if (!report) return null;
  if (state === 'silent')
    return (
      <span class="quiet">
        last seen at <Time at={report.atMs} as="clock" />
      </span>
    );
  // Cap a lagging member's progress bar at 90%, because in a long Raft log the lag would be too small to see.
  const share = behind === 0 ? 1 : Math.min(0.9, report.appliedIndex / (report.appliedIndex + behind));
  return (
    <>
      <Meter share={share} kind={behind > 0 ? 'warn' : ''} />
      {behind > 0 ? `${number(behind)} behind` : <span class="quiet">all</span>}
    </>
  );
}
