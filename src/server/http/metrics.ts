/** The `/metrics` endpoint for Prometheus. The metrics are described in docs/reference/metrics.md. */

import { performance } from 'node:perf_hooks';
import type { ClientCertificateFacts, TokenFacts } from '../../base/conditions/credentials.js';
import type { MemberId } from '../../base/ids.js';
import { KNOWN_LEVEL } from '../../base/levels.js';
import { droppedLogLines } from '../../base/system/log-output.js';
import { countOpenFiles, openFilesLimit } from '../../base/system/open-files.js';
import { need } from '../../core/model/grant.js';
import type { Connections } from '../../net/connections/connections.js';
import { MetricsPage, metricsContentType, seconds } from '../../net/http/metrics-page.js';
import type { Credentials } from '../../net/tls/credentials.js';
import type { ReplicaLoad } from '../../replica/types.js';
import type { Calls } from '../call/calls.js';
import { credentialFacts } from '../conditions/credential-facts.js';
import { addWebhookMetrics } from '../webhooks/metrics.js';
import { addGrpcCalls } from './grpc-metrics.js';
import { type HttpCall, HttpHandlers } from './http-call.js';
import type { HttpServer } from './http-server.js';
import { textFailure } from './text-failure.js';
import { addUsage } from './usage-metrics.js';

/** Scheduled backups: their interval, counts since startup, and the time and size of the newest file. */
export type SnapshotReport = Readonly<Record<'everyMs' | 'saved' | 'failed' | 'lastAtMs' | 'lastBytes', number>>;

export interface MetricSources {
  /** Returns the number of connections to the client port. */
  readonly connections: () => number;
  readonly all: Connections;
  readonly credentials: Credentials | undefined;
  readonly snapshots: SnapshotReport | undefined;
  /** Called for each page that is served. */
  readonly onServed: () => void;
  /** Adds protocol-specific metrics. */
  readonly addOthers: (page: MetricsPage) => void;
}

export function serveMetrics(side: HttpServer, calls: Calls, sources: MetricSources): void {
  const onScrape = (call: HttpCall): void => {
    call.require(need.metrics);
    call.after(Promise.all([calls.replica.diskBytes(), countOpenFiles()]), ([diskBytes, openFiles]) => {
      const body = pageOf(calls, sources, diskBytes, openFiles);
      sources.onServed();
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
  page.gauge('quorate_connections', 'Number of open connections to the client port.', connections());
  addConnections(page, all);
  addBudgets(page, calls);
  const { tokens, clientCertificates } = credentialFacts(calls);
  if (credentials) addCertificates(page, credentials, clientCertificates);
  if (snapshots) addSnapshots(page, snapshots);
  addTokens(page, tokens);
  addRaft(page, calls);
  addAudit(page, calls);
  addLoad(page, calls.replica.load());
  addUsage(page, calls);
  addWebhookMetrics(page, calls.replica.machine.webhooks);
  addGrpcCalls(page, calls.counts);
  addOthers(page);
  return page.toString();
}

/** Process metrics, with the names that the Prometheus client libraries use. */
function addProcess(page: MetricsPage, openFiles: number | undefined): void {
  const { user, system } = process.cpuUsage();
  const { heapUsed, rss } = process.memoryUsage();
  page.counter('process_cpu_seconds_total', 'Total user and system CPU time in seconds.', [
    [{}, (user + system) / 1e6],
  ]);
  page.gauge('process_resident_memory_bytes', 'Resident memory size in bytes.', rss);
  page.gauge(
    'process_start_time_seconds',
    'Process start time as a Unix timestamp in seconds.',
    seconds(performance.timeOrigin),
  );
  page.gauge('process_max_fds', 'Maximum number of open file descriptors.', openFilesLimit());
  if (openFiles !== undefined) page.gauge('process_open_fds', 'Number of open file descriptors.', openFiles);
  page.gauge('nodejs_heap_size_used_bytes', 'V8 heap in use, in bytes, including garbage not yet collected.', heapUsed);
  const busy = seconds(performance.eventLoopUtilization().active);
  page.counter('quorate_event_loop_busy_seconds_total', 'Total time in seconds that the event loop was busy.', [
    [{}, busy],
  ]);
  page.counter(
    'quorate_log_dropped_lines_total',
    'Total number of log lines dropped because the log could not be written.',
    [[{}, droppedLogLines()]],
  );
}

function addMember(page: MetricsPage, calls: Calls, diskBytes: number): void {
  const { replica } = calls;
  const { machine } = replica;
  const { keys, leases } = machine.status();
  const labels = { version: calls.version, member: replica.memberName, member_id: String(replica.memberId) };
  page.gauge('quorate_info', 'Member name, member ID and server version, as labels. The value is always 1.', 1, labels);
  page.gauge('quorate_members', 'Number of members in the cluster.', replica.members.length);
  page.gauge('quorate_level', 'Feature level of the cluster, which all members support.', machine.level);
  page.gauge('quorate_known_level', 'Highest feature level that this member supports.', KNOWN_LEVEL);
  page.gauge('quorate_revision', 'Current revision of this member.', machine.revision);
  page.gauge(
    'quorate_compacted_revision',
    'Revision of the last compaction. Older revisions are no longer available.',
    machine.compactedRevision,
  );
  page.gauge('quorate_keys', 'Number of keys.', keys);
  page.gauge('quorate_leases', 'Number of leases.', leases);
  page.gauge('quorate_watchers', 'Number of watches open on this member.', replica.hub.size);
  const { usedBytes, quotaBytes } = replica.space;
  page.gauge('quorate_data_bytes', 'Memory in bytes that the stored data uses on each member.', usedBytes);
  const quotas = quotaBytes === undefined ? [] : [[{}, quotaBytes] as const];
  page.gauges(
    'quorate_quota_bytes',
    'Memory quota for stored data in bytes: the smallest quota that the quorum needs.',
    quotas,
  );
  const nameOf = (id: MemberId): string => replica.members.find((member) => member.id === id)?.name ?? String(id);
  const alarms = replica.alarms.map(({ kind, member }) => [{ kind, member: nameOf(member) }, 1] as const);
  page.gauges(
    'quorate_alarm',
    'Active alarms, by kind and member. The value is always 1. Run quorate status for details.',
    alarms,
  );
  const faults = [...replica.faults.counts].map(([task, count]) => [{ task }, count] as const);
  page.counter(
    'quorate_faults_total',
    'Total number of unexpected exceptions caught by a fault boundary, by task.',
    faults,
  );
  page.gauge('quorate_disk_bytes', 'Size of the data directory in bytes.', diskBytes);
  const ofDisk = (field: 'freeBytes' | 'reserveBytes') => (replica.disk ? [[{}, replica.disk[field]] as const] : []);
  page.gauges('quorate_disk_free_bytes', "Free space in bytes on the data directory's disk.", ofDisk('freeBytes'));
  page.gauges(
    'quorate_disk_reserve_bytes',
    'Free disk space in bytes below which writes that add data are rejected.',
    ofDisk('reserveBytes'),
  );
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
  page.gauges(
    'quorate_limit_bytes',
    'Memory limit in bytes for client requests, responses and watches, by limit.',
    samples('maxBytes'),
  );
  page.gauges(
    'quorate_limit_used_bytes',
    'Memory in bytes used by client requests, responses and watches, by limit.',
    samples('bytes'),
  );
}

function addConnections(page: MetricsPage, { capacity, size, closed }: Connections): void {
  page.gauge('quorate_connections_room', 'Maximum number of connections across all ports.', capacity);
  page.gauge('quorate_connections_room_used', 'Number of open connections across all ports.', size);
  const causes = Object.entries(closed).map(([cause, count]) => [{ cause }, count] as const);
  page.counter(
    'quorate_connections_closed_total',
    'Total number of connections closed to stay within the connection limit, by cause.',
    causes,
  );
}

function addCertificates(
  page: MetricsPage,
  { expiresAt }: Credentials,
  clients: readonly ClientCertificateFacts[],
): void {
  const times = Object.entries(expiresAt).map(([certificate, end]) => [{ certificate }, seconds(end)] as const);
  page.gauges(
    'quorate_certificate_expiry_timestamp_seconds',
    'Certificate expiry time as a Unix timestamp in seconds. Client certificates are listed only if they expire soon.',
    [
      ...times,
      ...clients.map(({ name, expiresAtMs }) => [{ certificate: 'client', name }, seconds(expiresAtMs)] as const),
    ],
  );
}

function addTokens(page: MetricsPage, tokens: readonly TokenFacts[]): void {
  page.gauges(
    'quorate_token_expiry_timestamp_seconds',
    'Expiry time of each token that is in use and expires soon or has expired, as a Unix timestamp in seconds.',
    tokens.map(({ user, name, expiresAtMs }) => [{ user, token: name }, seconds(expiresAtMs)] as const),
  );
}

function addSnapshots(page: MetricsPage, { saved, failed, lastAtMs, lastBytes }: SnapshotReport): void {
  const outcomes = Object.entries({ saved, failed }).map(([outcome, count]) => [{ outcome }, count] as const);
  page.counter('quorate_snapshots_total', 'Total number of scheduled backups (snapshot files), by outcome.', outcomes);
  page.gauge(
    'quorate_snapshot_timestamp_seconds',
    'Time of the newest scheduled backup as a Unix timestamp in seconds.',
    seconds(lastAtMs),
  );
  page.gauge('quorate_snapshot_bytes', 'Size of the newest scheduled backup in bytes.', lastBytes);
}

function addAudit(page: MetricsPage, { audit: { lines } }: Calls): void {
  page.counter('quorate_audit_lines_total', 'Total number of audit log entries written.', [[{}, lines.written]]);
  page.counter(
    'quorate_audit_lost_lines_total',
    'Total number of audit log entries dropped because they could not be written to disk.',
    [[{}, lines.lost]],
  );
}

function addRaft(page: MetricsPage, { replica }: Calls): void {
  const status = replica.status();
  const { leader } = status;
  page.gauge('quorate_raft_term', 'Current Raft term.', status.term);
  page.gauge(
    'quorate_raft_is_leader',
    '1 if this member is the leader, otherwise 0.',
    Number(status.role === 'leader'),
  );
  page.gauge(
    'quorate_raft_has_leader',
    '1 if this member knows the current leader, otherwise 0.',
    Number(leader !== undefined),
  );
  page.gauge(
    'quorate_raft_recovering',
    '1 while this member is recovering and does not vote, otherwise 0.',
    Number(status.recovering),
  );
  const age = seconds(status.leaderContactAgeMs);
  page.gauge('quorate_raft_leader_contact_age_seconds', 'Seconds since this member last heard from the leader.', age);
  page.gauge(
    'quorate_state_age_seconds',
    "Upper bound on the age of this member's state, in seconds.",
    seconds(Math.ceil(replica.recency.ageMs)),
  );
  page.gauge('quorate_raft_first_index', 'Index of the first entry in the Raft log.', status.firstIndex);
  page.gauge('quorate_raft_last_index', 'Index of the last entry in the Raft log.', status.lastIndex);
  page.gauge(
    'quorate_raft_commit_index',
    'Index of the last Raft log entry that this member knows to be committed.',
    status.commitIndex,
  );
  page.gauge(
    'quorate_raft_applied_index',
    'Index of the last Raft log entry that this member has applied.',
    status.appliedIndex,
  );
}

function addLoad(page: MetricsPage, load: ReplicaLoad): void {
  const { stages, shedCalls } = load;
  page.gauge('quorate_proposals_waiting', 'Number of pending writes not yet sent to the leader.', load.writesWaiting);
  page.gauge(
    'quorate_proposals_waiting_bytes',
    'Size in bytes of the pending writes not yet sent to the leader.',
    load.writesWaitingBytes,
  );
  page.gauge(
    'quorate_proposals_under_way',
    'Number of writes in flight: sent to the leader but not yet applied.',
    load.writesInFlight,
  );
  const applied = [[{}, load.writesApplied] as const];
  page.counter(
    'quorate_proposals_applied_total',
    'Total number of writes received by this member and applied.',
    applied,
  );
  page.gauge(
    'quorate_reads_waiting',
    'Number of reads waiting for a read index from the leader or for a revision.',
    load.readsWaiting,
  );
  const causes = Object.entries(shedCalls).map(([cause, count]) => [{ cause }, count] as const);
  page.counter('quorate_sheds_total', 'Total number of requests rejected by load shedding, by cause.', causes);
  page.counter(
    'quorate_cpu_wait_seconds_total',
    'Total time in seconds that the main thread was ready to run but had no CPU, because of a quota or a busy host.',
    [[{}, seconds(load.cpuWaitedMs)]],
  );
  page.gauges(
    'quorate_disk_sync_seconds',
    'Time in seconds that the disk has recently taken for an fsync, without the time that the member was busy or starved.',
    load.recentSyncMs === undefined ? [] : [[{}, seconds(load.recentSyncMs)]],
  );
  const { queue, sync, replicate, apply, reply } = stages;
  const timed = Object.entries({ queue, sync, replicate, apply, reply });
  page.histogram(
    'quorate_stage_seconds',
    'Duration in seconds of each stage of the write path, measured once per batch.',
    timed.map(([stage, histogram]) => [{ stage }, histogram] as const),
  );
}
