/** `quorate/testing`: real, temporary clusters for an application's tests. See docs/guides/testing.md. */
import '../base/disposable.js';

export { type ClusterOptions, startCluster, type TemporaryCluster } from './cluster.js';
export type { Listener, MemberAddresses } from './layout.js';
export { freePort, freePorts } from './ports.js';
export { until } from './until.js';
