/** A region sync, reduced to its production rule and the writes that follow from it. A copy has its original's ID. */
import { isRemote, regionOriginKind } from '../../../src/base/registry/origin.js';
import { initialState, observe, offerOf, type shouldList } from '../../../src/programs/region/failover-rule.js';
import { deregister, keepAlive, register } from '../../core/machine/builders.js';
import { guard } from './fleet.js';
import { listOf, type Site } from './site.js';

const leaseMs = 6_000;
const failbackMs = 3_000;

export class Sync {
  isRunning = true;
  private state = initialState;

  constructor(
    private readonly local: Site,
    private readonly source: Site,
    private readonly rule: typeof shouldList,
  ) {}

  get isWorking(): boolean {
    return this.isRunning && this.local.leader !== undefined && this.source.leader !== undefined;
  }

  step(): void {
    const { local } = this;
    const [here, there] = [local.leader, this.source.leader];
    if (!this.isRunning) this.state = initialState;
    if (!this.isRunning || !here) return;
    const instances = listOf(here);
    this.state = observe(this.state, { instances, guard, nowMs: local.now, failbackMs });
    if (!there) return;
    const offer = offerOf(listOf(there), { guard, split: [] });
    const isListed = this.rule(this.state, offer);
    const wanted = isListed ? [...offer.weights.keys()].map(({ id }) => id) : [];
    const kept = isListed ? [...wanted, ...offer.preserved.map(({ id }) => id)] : [];
    const copies = instances.filter(isRemote);
    const leased = copies.filter(({ lease }) => here.running.machine.isClientLease(lease));
    const origin = { kind: regionOriginKind, name: 'far', replaces: this.state.size };
    // All copies share the lease of the first.
    const lease = leased[0]?.lease ?? '';
    const missing = wanted.filter((id) => !leased.some((copy) => copy.id === id));
    if (lease) local.send(here.id, keepAlive(lease));
    for (const id of lease ? missing : missing.slice(0, 1))
      local.send(here.id, register(id, { id, origin }, lease, leaseMs));
    for (const { id } of copies) if (!kept.includes(id)) local.send(here.id, deregister(id));
  }
}
