/** Loads the webhook tasks when they are first needed, so that a cluster without webhooks pays nothing for them. */
import { DRILL_MESSAGE } from '../../core/model/era.js';
import type { Webhook } from '../../core/model/webhook.js';
import type { Attempt } from './sender.js';
import type { Webhooks, WebhooksOptions } from './webhooks.js';

export class LazyWebhooks {
  private loading: Promise<Webhooks> | undefined;
  private loaded: Webhooks | undefined;
  private isStopped = false;

  constructor(private readonly options: WebhooksOptions) {}

  tick(): void {
    const { machine, leadsSinceMs, faults } = this.options.replica;
    if (this.isStopped || machine.era.isDrill) return;
    if (this.loaded) this.loaded.tick();
    else if (!this.loading && machine.webhooks.all.length > 0 && leadsSinceMs !== undefined)
      this.load().catch((error: unknown) => faults.boundary('webhooks').report('loading', error));
  }

  async test(webhook: Webhook, timeoutMs: number): Promise<Attempt> {
    if (this.options.replica.machine.era.isDrill) return { status: 0, error: DRILL_MESSAGE };
    return (await this.load()).test(webhook, timeoutMs);
  }

  stop(): void {
    this.isStopped = true;
    this.loaded?.stop();
  }

  private load(): Promise<Webhooks> {
    this.loading ??= import('./webhooks.js').then(({ Webhooks }) => {
      this.loaded = new Webhooks(this.options);
      return this.loaded;
    });
    return this.loading;
  }
}
