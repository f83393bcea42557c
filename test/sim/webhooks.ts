/**
 * Members run the real dispatcher against a slow and unreliable receiver, while an administrator keeps changing a
 * second webhook. The other workloads cause the events, and the chain hash checks that all members derive the same.
 */

import { silentLog } from '../../src/base/log.js';
import type { Random } from '../../src/base/random.js';
import type { Command } from '../../src/core/machine/commands/all.js';
import type { MemberReplica } from '../../src/replica/replica.js';
import { WebhookDispatcher } from '../../src/server/webhooks/dispatcher.js';
import type { Attempt } from '../../src/server/webhooks/sender.js';
import type { Message } from '../../src/server/webhooks/signature.js';
import { createWebhook } from '../core/machine/webhook-builders.js';
import type { SimMember } from './members.js';
import type { WorkloadContext } from './traffic.js';

export function drawWebhooks(random: Random): boolean {
  return random() < 0.25;
}

export class Webhooks {
  /** The messages that the receiver of the webhook `steady` has accepted, in order and without duplicates. */
  readonly accepted: string[] = [];
  private readonly random: Random;
  private readonly dispatchers = new WeakMap<MemberReplica, WebhookDispatcher>();

  constructor(private readonly around: WorkloadContext) {
    this.random = around.world.random('webhook deliveries');
    this.later();
  }

  private get isOver(): boolean {
    return this.around.world.now >= this.around.swarm.faultyMs;
  }

  private later(): void {
    const { world, members } = this.around;
    world.after(100, world.always, () => {
      if (this.isOver) return;
      for (const member of members) world.after(0, member.scope, () => this.act(member));
      this.later();
    });
  }

  private act(member: SimMember): void {
    const { replica } = member;
    if (!replica || replica.isBelowMinLevel) return;
    const { webhooks } = replica.machine;
    const steady = webhooks.get('steady');
    if (steady && webhooks.backlogOf(steady).progress.delivered > this.accepted.length)
      this.around.world.violated('webhooks', 'an event counts as delivered, but the receiver has not accepted it');
    this.dispatcherOf(member, replica).tick();
    if (this.random() < 0.1) this.around.calls.submit(member, steady ? this.change() : createWebhook('steady'));
  }

  private change(): Command {
    const named = { kind: 'changeWebhook', name: 'changing' } as const;
    const dice = this.random();
    if (dice < 0.3) return createWebhook(named.name);
    if (dice < 0.45) return { ...named, action: 'delete' };
    if (dice < 0.6) return { ...named, action: 'skip', all: dice < 0.5 };
    if (dice < 0.7)
      return { ...named, action: 'update', settings: { format: 'feishu', botSecret: dice < 0.65 ? 'secret' : '' } };
    return { ...named, action: 'update', settings: { events: [dice < 0.8 ? '*' : 'service.*'], paused: dice > 0.9 } };
  }

  private dispatcherOf(member: SimMember, replica: MemberReplica): WebhookDispatcher {
    const dispatcher =
      this.dispatchers.get(replica) ??
      new WebhookDispatcher({
        replica,
        sender: { send: ({ name }, message) => this.receive(member, name, message) },
        clusterName: 'sim',
        log: silentLog,
        now: () => member.clock.now(),
        random: this.random,
      });
    this.dispatchers.set(replica, dispatcher);
    return dispatcher;
  }

  private receive(member: SimMember, name: string, message: Message): Promise<Attempt> {
    const dice = this.random();
    // Some requests are accepted, but their response is lost.
    if (name === 'steady' && dice > 0.02) this.accept(message);
    const attempt = dice > 0.04 ? { status: 200, error: '' } : { status: 0, error: 'no response' };
    return new Promise((resolve) => {
      if (!this.isOver) this.around.world.after(this.random() * 30, member.scope, () => resolve(attempt));
    });
  }

  private accept({ id, body }: Message): void {
    const { sequence } = JSON.parse(body);
    const message = `${id} ${body}`;
    if (sequence === this.accepted.length + 1) this.accepted.push(message);
    else if (this.accepted[sequence - 1] !== message)
      this.around.world.violated('webhooks', `after ${this.accepted.length} events, the receiver got ${message}`);
  }
}
