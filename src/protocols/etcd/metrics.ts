/** What dashboards and alerts for etcd read, under its names. docs/compatibility/etcd.md says what each means here. */
import type { Replica } from '../../replica/types.js';
import type { MetricsPage } from '../../server/http/metrics-page.js';
import type { Traffic } from '../../server/listener.js';
import { etcdClusterVersion, etcdVersion } from './version.js';

export function addEtcdMetrics(page: MetricsPage, replica: Replica, { received, sent }: Traffic): void {
  addMember(page, replica);
  addProposals(page, replica);
  addStore(page, replica);
  page.counter('etcd_network_client_grpc_received_bytes_total', 'Bytes that the client port read.', [[{}, received]]);
  page.counter('etcd_network_client_grpc_sent_bytes_total', 'Bytes that the client port wrote.', [[{}, sent]]);
}

function addMember(page: MetricsPage, replica: Replica): void {
  const { leader, role } = replica.status();
  const isLearner = replica.members.some(({ id, learner }) => id === replica.memberId && learner);
  page.gauge('etcd_server_version', "Always 1: the version of etcd's API.", 1, { server_version: etcdVersion });
  page.gauge('etcd_cluster_version', 'Always 1: the same without its patch.', 1, {
    cluster_version: etcdClusterVersion.replace(/\.0$/, ''),
  });
  page.gauge('etcd_server_id', 'Always 1: the id of this member.', 1, { server_id: replica.memberId.toString(16) });
  page.gauge('etcd_server_has_leader', '1 if this member knows who leads.', Number(leader !== undefined));
  page.gauge('etcd_server_is_leader', '1 if this member leads.', Number(role === 'leader'));
  page.gauge('etcd_server_is_learner', '1 if this member is a learner.', Number(isLearner));
  const { leadersSeen } = replica.load();
  page.counter('etcd_server_leader_changes_seen_total', 'Leaders that this member has learnt of.', [[{}, leadersSeen]]);
}

function addProposals(page: MetricsPage, replica: Replica): void {
  const { commitIndex, appliedIndex } = replica.status();
  const { writesWaiting, writesUnderWay, writesExpired } = replica.load();
  page.counter('etcd_server_proposals_committed_total', 'Entries that are committed.', [[{}, commitIndex]]);
  page.counter('etcd_server_proposals_applied_total', 'Entries that are applied.', [[{}, appliedIndex]]);
  page.counter('etcd_server_proposals_failed_total', 'Writes whose deadline passed.', [[{}, writesExpired]]);
  page.gauge('etcd_server_proposals_pending', 'Writes that are not applied yet.', writesWaiting + writesUnderWay);
}

function addStore(page: MetricsPage, replica: Replica): void {
  const { machine, hub, space } = replica;
  // Alerts divide the size by the quota, so it is what counts against that, and not the size on disk.
  page.gauge('etcd_mvcc_db_total_size_in_bytes', 'What the data take of the quota.', space.usedBytes);
  page.gauge('etcd_mvcc_db_total_size_in_use_in_bytes', 'The same: there is nothing to defragment.', space.usedBytes);
  const quotas = space.quotaBytes === undefined ? [] : [[{}, space.quotaBytes] as const];
  page.gauges('etcd_server_quota_backend_bytes', 'The smallest quota of all members.', quotas);
  page.gauge('etcd_debugging_mvcc_current_revision', 'Revision of the state of this member.', machine.revision);
  page.gauge('etcd_debugging_mvcc_compact_revision', 'Revisions before it are forgotten.', machine.compactedRevision);
  page.untyped('etcd_debugging_mvcc_keys_total', 'Keys that exist.', machine.status().keys);
  page.untyped('etcd_debugging_mvcc_watcher_total', 'Watches that this member serves.', hub.size);
  const writes = [[{}, replica.load().stages.sync] as const];
  page.histogram('etcd_disk_wal_fsync_duration_seconds', 'Writes to the disk, of log and state.', writes);
  page.histogram('etcd_disk_backend_commit_duration_seconds', 'The same writes.', writes);
}
