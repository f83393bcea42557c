/**
 * A tenant that keeps running into its quotas, while an administrator sets, changes and removes them over its existing
 * data. Quotas that are never reached also cover the other workloads, so that their writes are counted by prefix too.
 * Any of these owners is also compacted alone, under the other workloads' reads and watches.
 */

import type { Revision } from '../../src/base/ids.js';
import type { QuotaTarget } from '../../src/base/quotas/quotas.js';
import type { Random } from '../../src/base/random.js';
import type { Command } from '../../src/core/machine/commands/all.js';
import type { AuthChange } from '../../src/core/machine/commands/change-auth.js';
import type { StateMachine } from '../../src/core/machine/state-machine.js';
import { parseGrant } from '../../src/core/model/grant-text.js';
import { del, document, publish, put, txn } from '../core/machine/builders.js';
import type { SimMember } from './members.js';
import type { WorkloadContext } from './traffic.js';

export function drawTenants(random: Random): boolean {
  return random() < 0.3;
}

const tight: readonly QuotaTarget[] = [
  { scope: 'prefix', name: 'tenant/' },
  { scope: 'prefix', name: 'tenant/a/' },
  { scope: 'namespace', name: 'tenant' },
  { scope: 'namespace', name: 'tenant/a/' },
];
const roomy: readonly QuotaTarget[] = [
  { scope: 'prefix', name: '' },
  { scope: 'prefix', name: '/quorate/consul/' },
  { scope: 'default-namespace', name: '' },
];
const compacted: readonly QuotaTarget[] = [
  ...tight,
  { scope: 'prefix', name: '' },
  { scope: 'prefix', name: 'k' },
  { scope: 'prefix', name: 'k1' },
  { scope: 'namespace', name: 'app' },
  { scope: 'namespace', name: 'app/d1' },
];
const grants = ['config write tenant/*', 'key readwrite tenant/*'].map((text) => parseGrant(text));
const addRole: AuthChange = { action: 'addRole', role: 'tenant', grants };
const addUser: AuthChange = { action: 'addUser', user: 'tenant', roles: ['tenant'] };

export class Tenants {
  private readonly random: Random;
  private writes = 0;

  constructor(
    private readonly around: WorkloadContext,
    private readonly hasUsers: boolean,
  ) {
    this.random = around.world.random('tenant');
    this.later();
  }

  private later(): void {
    const { world, members, swarm } = this.around;
    world.after(100, world.always, () => {
      if (world.now >= swarm.faultyMs) return;
      for (const member of members) world.after(0, member.scope, () => this.act(member));
      this.later();
    });
  }

  private act(member: SimMember): void {
    const { replica } = member;
    const { calls } = this.around;
    if (!replica || this.random() > 0.5) return;
    if (this.random() < 0.1) calls.submit(member, this.compact(replica.machine));
    const isAdmin = this.random() < 0.15;
    if (isAdmin) calls.submit(member, this.changeQuota());
    else if (this.hasUsers) this.writeAsUser(member, replica.machine);
    else calls.submit(member, this.write());
  }

  /** Administrators and members are exempt from quotas, so `root` first creates a user for the tenant. */
  private writeAsUser(member: SimMember, { auth }: StateMachine): void {
    const { calls } = this.around;
    const user = auth.users.get('tenant');
    if (user) calls.submit(member, this.write(), user.id);
    else if (auth.users.get('root'))
      calls.submit(member, { kind: 'changeAuth', change: auth.roles.get('tenant') ? addUser : addRole });
  }

  private below(count: number): number {
    return Math.floor(this.random() * count);
  }

  private compact({ revision }: StateMachine): Command {
    const owner = compacted[this.below(compacted.length)] ?? { scope: 'prefix', name: '' };
    const tenant = { ...owner, part: this.random() < 0.6 ? 'data' : 'services' } as const;
    return { kind: 'compact', revision: Math.max(1, revision - this.below(60)) as Revision, tenant };
  }

  private changeQuota(): Command {
    const at = this.below(tight.length + roomy.length);
    const target = tight[at] ?? roomy[at - tight.length] ?? { scope: 'anonymous', name: '' };
    const counts = target.scope === 'namespace' && { documents: this.below(5) };
    const limits = at < tight.length ? { bytes: this.below(20_000), ...counts } : { bytes: 2 ** 40 };
    return { kind: 'putQuota', ...target, limits: this.random() < 0.2 ? undefined : limits, unset: [] };
  }

  private write(): Command {
    const name = (side = this.random() < 0.5 ? 'a' : 'b') => `tenant/${side}/${this.below(4)}`;
    const value = `tenant ${++this.writes}`.padEnd(this.below(600), '.');
    const dice = this.random();
    if (dice < 0.3) return put(name(), value);
    if (dice < 0.45) return txn([], [put(name('a'), value), put(name('b'), value)]);
    if (dice < 0.6) return del(name());
    return publish([document(name(), dice < 0.75 ? 'delete' : value)]);
  }
}
