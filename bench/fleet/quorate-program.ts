/** Sends what Quorate's client sends for `registry.register`, five `registry.view`s and one `config.view`. */
import { randomBytes } from 'node:crypto';
import { defaultTuning } from '../../src/client/options.js';
import { Pacer } from '../../src/client/pacer.js';
import { subscriberPrefix } from '../../src/client/subscriber-prefix.js';
import { clusterService, configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import type { Connection } from '../driver/connection.js';
import { prefixed } from '../driver/frames.js';
import { documentKey, namespace, type PlannedInstance, ttlMs } from './plan.js';
import { hasField, headerField, hostNow, Program } from './program.js';

const { register, keepAlive, acknowledge } = registryService;
const { acknowledgeMs, progressMs } = defaultTuning;
const revisionField = 4;
const changesField = 3;
const progressField = 4;

interface WatchKind {
  readonly path: string;
  request(afterRevision: number | undefined): Uint8Array;
  /** Called with each snapshot and change. */
  onEvent?(message: Buffer, revision: number): void;
  /** The acknowledgment or report that follows a snapshot, a change or a failover. */
  readonly feedbackPath: string;
  feedback(revision: number): Uint8Array;
  /** @param isFirst true if this member has had no feedback yet */
  schedule(send: () => void, isFirst: boolean): void;
}

export class QuorateProgram extends Program {
  protected readonly keepAlivePath = keepAlive.path;
  protected readonly firstRenewalMs = ttlMs / 3;
  private readonly name = subscriberPrefix();
  private readonly pacer = new Pacer(acknowledgeMs);
  private pings: NodeJS.Timeout | undefined;

  protected override onConnected(connection: Connection): void {
    clearInterval(this.pings);
    this.pings = setInterval(() => connection.ping(), defaultTuning.pingMs);
  }

  protected async register(instance: PlannedInstance): Promise<Uint8Array> {
    const requestId = randomBytes(10).toString('base64url');
    const request = register.request.encode({ instance: { namespace, ...instance }, ttlMs, requestId });
    const { lease } = register.response.decode(await this.call(register.path, request));
    return keepAlive.request.encode({ lease, instance: { namespace, service: instance.service, id: instance.id } });
  }

  protected async startWatches(): Promise<void> {
    const { listMembers } = clusterService;
    void this.call(listMembers.path, listMembers.request.encode({}));
    for (const [n, service] of this.plan.services.entries()) this.watch(this.serviceWatch(service, `${this.name}${n}`));
    this.watch(this.documentWatch(`${this.name}config`));
  }

  private serviceWatch(service: string, subscriber: string): WatchKind {
    const { path, request } = registryService.watch;
    return {
      path,
      request: (afterRevision) =>
        request.encode({ namespace, services: [service], subscriber, afterRevision, progressMs }),
      feedbackPath: acknowledge.path,
      feedback: (revision) => acknowledge.request.encode({ subscriber, revision }),
      schedule: (send, isFirst) => (isFirst ? setTimeout(send, acknowledgeMs) : this.pacer.add(send)),
    };
  }

  private documentWatch(subscriber: string): WatchKind {
    const { watch, report } = configService;
    const { service = '', id = '', zone, version } = this.plan.instances[0] ?? {};
    const instance = { service: `${namespace}/${service}`, instance: id };
    const consumer = { ...instance, zone, version, clientId: randomBytes(8).toString('hex') };
    let spreadMs = 0;
    return {
      path: watch.path,
      request: (afterRevision) =>
        watch.request.encode({
          namespace,
          key: documentKey,
          subscriber,
          consumer,
          reports: true,
          afterRevision,
          progressMs,
        }),
      onEvent: (message, revision) => {
        spreadMs = watch.response.decode(message).pace?.spreadMs ?? 0;
        if (hasField(message, 0, message.length, changesField)) this.document = { revision, at: hostNow() };
      },
      feedbackPath: report.path,
      feedback: (revision) => report.request.encode({ subscriber, revision, instances: [instance] }),
      schedule: (send) => setTimeout(send, acknowledgeMs + Math.random() * spreadMs),
    };
  }

  private watch(kind: WatchKind): void {
    let revision: number | undefined;
    let isFeedbackDue = false;
    let isFirst = true;
    const sendFeedbackSoon = () => {
      if (isFeedbackDue) return;
      isFeedbackDue = true;
      kind.schedule(() => {
        isFeedbackDue = false;
        isFirst = false;
        void this.call(kind.feedbackPath, kind.feedback(revision ?? 0));
      }, isFirst);
    };
    const onMessage = (bytes: Buffer, start: number, end: number) => {
      revision = Math.max(revision ?? 0, headerField(bytes, start, end, revisionField));
      this.confirm(kind);
      if (hasField(bytes, start, end, progressField)) return;
      kind.onEvent?.(bytes.subarray(start, end), revision);
      sendFeedbackSoon();
    };
    this.unconfirmed.add(kind);
    void this.keepOpen((connection, onEnd) => {
      this.unconfirmed.add(kind);
      connection.call(kind.path, prefixed(kind.request(revision)), { onMessage, onEnd });
      isFirst = true;
      if (revision !== undefined) sendFeedbackSoon();
    });
  }
}
