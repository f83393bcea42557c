/** A member's webhook tasks: deliveries, alarm events, and the alarm about webhooks that are failing. */
import type { Boundary } from '../../base/faults.js';
import type { Log } from '../../base/log.js';
import type { Webhook } from '../../core/model/webhook.js';
import type { TargetRules } from '../../probes/target-policy.js';
import type { Alarm, Alarms } from '../../replica/monitor/alarms.js';
import type { Replica } from '../../replica/types.js';
import { ChangeReader } from '../changes/change-reader.js';
import { PeerQuerier } from '../peer-query/peer-querier.js';
import { AlarmReporter } from './alarm-reporter.js';
import { withCandidates } from './candidates.js';
import { WebhookDispatcher } from './dispatcher.js';
import { testMessage } from './message.js';
import { problemOf } from './problem.js';
import { type Attempt, WebhookSender } from './sender.js';

export interface WebhooksOptions {
  readonly replica: Replica;
  readonly clusterName: string;
  /** The origin that chat messages link to. */
  readonly consoleUrl?: string | undefined;
  readonly log: Log;
  readonly alarms?: Pick<Alarms, 'set'> | undefined;
  /** Where webhooks may connect. */
  readonly targets?: TargetRules | undefined;
}

const alarmIntervalMs = 1_000;
const now = () => performance.now();

export class Webhooks {
  private readonly sender: WebhookSender;
  private readonly dispatcher: WebhookDispatcher;
  private readonly reporter: AlarmReporter;
  private readonly boundary: Boundary;
  private alarmsDueAt = 0;
  private isReporting = false;

  constructor(private readonly options: WebhooksOptions) {
    const { replica } = options;
    const querier = new PeerQuerier(replica, 'alarms');
    this.sender = new WebhookSender(options.targets, process.env);
    const changes = new ChangeReader(replica);
    this.dispatcher = new WebhookDispatcher({
      ...options,
      sender: this.sender,
      complete: (event, webhook) => withCandidates(replica, changes, event, webhook),
      now,
      random: Math.random,
    });
    this.reporter = new AlarmReporter({
      replica,
      now,
      queryAlarms: async () => (await querier.queryAll(null)).responses,
    });
    this.boundary = replica.faults.boundary('webhooks');
  }

  tick(): void {
    this.boundary.attempt('starting deliveries', () => this.dispatcher.tick());
    if (now() < this.alarmsDueAt) return;
    this.alarmsDueAt = now() + alarmIntervalMs;
    void this.boundary.round('raising the alarm', () => this.options.alarms?.set('webhook', this.ownAlarms()));
    void this.reportAlarms();
  }

  /** Sends a test message from this member, ahead of the backlog and without retries. */
  test(webhook: Webhook, timeoutMs: number): Promise<Attempt> {
    return this.sender.send(webhook, testMessage(webhook, this.options.clusterName), timeoutMs);
  }

  stop(): void {
    this.dispatcher.stop();
    this.sender.abort();
  }

  private async reportAlarms(): Promise<void> {
    const { machine, leadsSinceMs } = this.options.replica;
    if (leadsSinceMs === undefined || !machine.webhooks.wantsAlarms) return this.reporter.reset();
    if (this.isReporting) return;
    this.isReporting = true;
    await this.boundary.round('collecting alarms', () => this.reporter.round());
    this.isReporting = false;
  }

  /** Only the leader raises the alarm, because it is the member that delivers. */
  private ownAlarms(): Alarm[] {
    const { machine, leadsSinceMs, memberId: member } = this.options.replica;
    if (leadsSinceMs === undefined) return [];
    const problems = machine.webhooks.all.flatMap((webhook) => {
      const problem = problemOf(webhook, machine.webhooks.backlogOf(webhook), Date.now());
      return problem ? { since: problem.sinceMs, text: `webhook ${webhook.name} ${problem.text}` } : [];
    });
    if (problems.length === 0) return [];
    const since = Math.min(...problems.map((each) => each.since));
    const remedy = '"quorate webhook list" shows an administrator the details';
    const message = `a webhook is failing, is behind or has dropped events; ${remedy}`;
    return [
      { kind: 'webhook', member, since, message, detail: [...problems.map(({ text }) => text), remedy].join('; ') },
    ];
  }
}
