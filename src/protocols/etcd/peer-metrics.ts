/** The traffic with each other member, under etcd's names and labels. */
import type { Histogram } from '../../base/histogram.js';
import type { MemberId } from '../../base/ids.js';
import type { MetricsPage } from '../../server/http/metrics-page.js';

interface Traffic extends Readonly<Record<'sentBytes' | 'receivedBytes' | 'sendFailures' | 'receiveFailures', number>> {
  readonly roundTrips: Histogram;
}

export type TrafficByPeer = ReadonlyMap<MemberId, Traffic>;

export function addPeerMetrics(page: MetricsPage, peers: TrafficByPeer): void {
  const by = <Field extends keyof Traffic>(label: 'To' | 'From', field: Field) =>
    [...peers].map(([id, traffic]) => [{ [label]: id.toString(16) }, traffic[field]] as const);
  page.counter('etcd_network_peer_sent_bytes_total', 'Bytes sent to a member.', by('To', 'sentBytes'));
  page.counter('etcd_network_peer_received_bytes_total', 'Bytes from a member.', by('From', 'receivedBytes'));
  page.counter('etcd_network_peer_sent_failures_total', 'Messages that could not be sent.', by('To', 'sendFailures'));
  page.counter(
    'etcd_network_peer_received_failures_total',
    'Messages that came broken.',
    by('From', 'receiveFailures'),
  );
  page.histogram('etcd_network_peer_round_trip_time_seconds', 'Pings to a member.', by('To', 'roundTrips'));
}
