/** `/metrics`: what this member is and does, for Prometheus. docs/operations/runbook.md explains each. */
import { performance } from 'node:perf_hooks';
import type { MemberId } from '../../base/ids.js';
import { KNOWN_LEVEL } from '../../base/levels.js';
import { countOpenFiles, openFilesLimit } from '../../base/open-files.js';
import { need } from '../../core/model/grant.js';
import type { Connections } from '../../net/connections/connections.js';
import type { Credentials } from '../../net/tls/credentials.js';
import type { ReplicaLoad } from '../../replica/types.js';
import type { Calls } from '../call/calls.js';
import { addGrpcCalls } from './grpc-metrics.js';
import { type HttpCall, HttpHandlers } from './http-call.js';
import type { HttpSide } from './http-side.js';
import { MetricsPage, metricsContentType, seconds } from './metrics-page.js';
import { textFailure } from './text-failure.js';

/** Of scheduled snapshots: how many since the start, and the newest in the folder. */
export type SnapshotReport = Readonly<Record<'saved' | 'failed' | 'lastAtMs' | 'lastBytes', number>>;

export interface MetricSources {
  /** How many there are to the client port. */
  readonly connections: () => number;
  readonly all: Connections;
  readonly credentials: Credentials | undefined;
  readonly snapshots: SnapshotReport | undefined;
  /** Adds those that protocols have of their own. */
  readonly addOthers: (page: MetricsPage) => void;
}

export function serveMetrics(side: HttpSide, calls: Calls, sources: MetricSources): void {
  const onScrape = (call: HttpCall): void => {
    call.require(need.metrics);
    call.after(Promise.all([calls.replica.diskBytes(), countOpenFiles()]), ([diskBytes, openFiles]) => {
      const body = pageOf(calls, sources, diskBytes, openFiles);
      call.reply({ status: 200, headers: { 'content-type': metricsContentType }, body });
    });
  };
  new HttpHandlers(side, calls, textFailure).get('/metrics', onScrape, ['GET']);
}

function pageOf(calls: Calls, sources: MetricSources, diskBytes: number, openFiles: number | undefined): string {
  const { connections, all, credentials, snapshots, addOthers } = sources;
  const page = new MetricsPage();
  addProcess(page, openFiles);
  addMember(page, calls, diskBytes);
  page.gauge('quorate_connections', 'Connections to the client port.', connections());
  addConnections(page, all);
  addBudgets(page, calls);
  if (credentials) addCertificates(page, credentials);
  if (snapshots) addSnapshots(page, snapshots);
  addRaft(page, calls);
  addAudit(page, calls);
  addLoad(page, calls.replica.load());
  addGrpcCalls(page, calls.counts);
  addOthers(page);
  return page.toString();
}

/** Under the names that Prometheus' own client libraries have for them. */
function addProcess(page: MetricsPage, openFiles: number | undefined): void {
  const { user, system } = process.cpuUsage();
  const { heapUsed, rss } = process.memoryUsage();
  page.counter('process_cpu_seconds_total', 'Processor time of the process.', [[{}, (user + system) / 1e6]]);
  page.gauge('process_resident_memory_bytes', 'Resident memory of the process.', rss);
  page.gauge('process_start_time_seconds', 'When the process started, since 1970.', seconds(performance.timeOrigin));
  page.gauge('process_max_fds', 'Files and connections that the process may have open.', openFilesLimit());
  if (openFiles !== undefined) page.gauge('process_open_fds', 'Those that it has open.', openFiles);
  page.gauge('nodejs_heap_size_used_bytes', 'Memory of live objects, and of dead ones not yet collected.', heapUsed);
  const busy = seconds(performance.eventLoopUtilization().active);
  page.counter('quorate_event_loop_busy_seconds_total', 'Time that the event loop had something to do.', [[{}, busy]]);
}

function addMember(page: MetricsPage, calls: Calls, diskBytes: number): void {
  const { replica } = calls;
  const { machine } = replica;
  const { keys, leases } = machine.status();
  const labels = { version: calls.version, member: replica.memberName, member_id: String(replica.memberId) };
  page.gauge('quorate_info', 'Always 1; the labels say who this is.', 1, labels);
  page.gauge('quorate_members', 'Members of the cluster.', replica.members.length);
  page.gauge('quorate_level', 'Level of the cluster: what all its members know how to do.', machine.level);
  page.gauge('quorate_known_level', 'Highest level that this member knows.', KNOWN_LEVEL);
  page.gauge('quorate_revision', 'Revision of the state of this member.', machine.revision);
  page.gauge('quorate_compacted_revision', 'Revisions before this one are forgotten.', machine.compactedRevision);
  page.gauge('quorate_keys', 'Keys that exist.', keys);
  page.gauge('quorate_leases', 'Leases that exist.', leases);
  page.gauge('quorate_watchers', 'Watches that this member serves.', replica.hub.size);
  const { usedBytes, quotaBytes } = replica.space;
  page.gauge('quorate_data_bytes', 'What the data take of the memory of each member.', usedBytes);
  const quotas = quotaBytes === undefined ? [] : [[{}, quotaBytes] as const];
  page.gauges('quorate_quota_bytes', 'What they may take: the smallest quota of all members.', quotas);
  const nameOf = (id: MemberId): string => replica.members.find((member) => member.id === id)?.name ?? String(id);
  const alarms = replica.alarms.map(({ kind, member }) => [{ kind, member: nameOf(member) }, 1] as const);
  page.gauges('quorate_alarm', 'Always 1: an alarm about a member; quorate status says what to do.', alarms);
  const faults = [...replica.faults.counts].map(([task, count]) => [{ task }, count] as const);
  page.counter('quorate_faults_total', 'Unexpected exceptions that an error boundary caught, by task.', faults);
  page.gauge('quorate_disk_bytes', 'Bytes of the data directory.', diskBytes);
}

function addBudgets(page: MetricsPage, { budgets: { requests, responses, streams, calls } }: Calls): void {
  const budgets = Object.entries({
    requestBuffers: requests,
    responseBuffers: responses,
    streamBuffers: streams,
    watchMemory: calls,
  });
  const samples = (field: 'bytes' | 'maxBytes') =>
    budgets.map(([limit, budget]) => [{ limit }, budget[field]] as const);
  page.gauges('quorate_limit_bytes', 'Memory that callers may make this member hold, by limit.', samples('maxBytes'));
  page.gauges('quorate_limit_used_bytes', 'Memory that callers make this member hold, by limit.', samples('bytes'));
}

function addConnections(page: MetricsPage, { room, size, closed }: Connections): void {
  page.gauge('quorate_connections_room', 'Connections to all ports together that there is room for.', room);
  page.gauge('quorate_connections_room_used', 'Connections to all ports together.', size);
  const causes = Object.entries(closed).map(([cause, count]) => [{ cause }, count] as const);
  page.counter('quorate_connections_closed_total', 'Connections that were closed to make room, by cause.', causes);
}

function addCertificates(page: MetricsPage, { ends }: Credentials): void {
  const times = Object.entries(ends).map(([certificate, end]) => [{ certificate }, seconds(end)] as const);
  page.gauges('quorate_certificate_expiry_timestamp_seconds', 'When a certificate expires, since 1970.', times);
}

function addSnapshots(page: MetricsPage, { saved, failed, lastAtMs, lastBytes }: SnapshotReport): void {
  const outcomes = Object.entries({ saved, failed }).map(([outcome, count]) => [{ outcome }, count] as const);
  page.counter('quorate_snapshots_total', 'Scheduled snapshots, by outcome.', outcomes);
  page.gauge('quorate_snapshot_timestamp_seconds', 'When the newest one was saved, since 1970.', seconds(lastAtMs));
  page.gauge('quorate_snapshot_bytes', 'Size of the newest one.', lastBytes);
}

function addAudit(page: MetricsPage, { audit: { lines } }: Calls): void {
  page.counter('quorate_audit_lines_total', 'Lines written to the audit.', [[{}, lines.written]]);
  page.counter('quorate_audit_lost_lines_total', 'Lines of the audit that the disk did not take.', [[{}, lines.lost]]);
}

function addRaft(page: MetricsPage, { replica }: Calls): void {
  const status = replica.status();
  const { leader } = status;
  page.gauge('quorate_raft_term', 'Term of Raft: counts elections.', status.term);
  page.gauge('quorate_raft_is_leader', '1 if this member leads.', Number(status.role === 'leader'));
  page.gauge('quorate_raft_has_leader', '1 if this member knows who leads.', Number(leader !== undefined));
  page.gauge('quorate_raft_recovering', '1 while this member catches up and does not vote.', Number(status.recovering));
  const age = seconds(status.leaderContactAgeMs);
  page.gauge('quorate_raft_leader_contact_age_seconds', 'Since this member heard from the leader.', age);
  page.gauge('quorate_raft_first_index', 'First entry of the log.', status.firstIndex);
  page.gauge('quorate_raft_last_index', 'Last entry of the log.', status.lastIndex);
  page.gauge('quorate_raft_commit_index', 'Last entry that this member knows to be committed.', status.commitIndex);
  page.gauge('quorate_raft_applied_index', 'Last entry that is in the state of this member.', status.appliedIndex);
}

function addLoad(page: MetricsPage, load: ReplicaLoad): void {
  const { stages, shedCalls } = load;
  page.gauge('quorate_proposals_waiting', 'Writes that wait to be handed to the leader.', load.writesWaiting);
  page.gauge('quorate_proposals_waiting_bytes', 'Bytes of the writes that wait.', load.writesWaitingBytes);
  page.gauge('quorate_proposals_under_way', 'Writes handed to the leader and not applied yet.', load.writesUnderWay);
  const applied = [[{}, load.writesApplied] as const];
  page.counter('quorate_proposals_applied_total', 'Writes of callers of this member that were applied.', applied);
  page.gauge('quorate_reads_waiting', "Reads that wait for the leader's word or for a revision.", load.readsWaiting);
  const causes = Object.entries(shedCalls).map(([cause, count]) => [{ cause }, count] as const);
  page.counter('quorate_sheds_total', 'Calls that were refused because too many wait, by cause.', causes);
  const { queue, sync, replicate, apply, reply } = stages;
  const timed = Object.entries({ queue, sync, replicate, apply, reply });
  page.histogram(
    'quorate_stage_seconds',
    'How long the stages of writes take, measured once for a batch.',
    timed.map(([stage, histogram]) => [{ stage }, histogram] as const),
  );
}
