/** One stream's interest in one target. It appears as a subscriber of the service, and drains wait for it. */
import { randomBytes } from 'node:crypto';
import { limits } from '../../base/limits.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import type { WatchPosition } from '../../replica/watch/subscriptions.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import type { Client } from './client.js';
import type { Directory } from './directory.js';
import type { Endpoints } from './endpoints.js';
import type { Target } from './names.js';
import type { Service, ServiceListener } from './service.js';

/** The stream that a watch belongs to. */
export interface WatchHost extends ServiceListener {
  readonly call: StreamingCall;
  readonly client: Client;
  readonly directory: Directory;
  /** The client's reason for rejecting a listener, route or cluster, if it did. */
  readonly rejection: string | undefined;
  /** Schedules an endpoints response, even if it has no resources. */
  requestConfirmation(): void;
}

export function permissionFor({ namespace, service }: Pick<Target, 'namespace' | 'service'>): RequiredPermission {
  return need.service('read', namespace, service);
}

export class TargetWatch implements WatchPosition, ServiceListener {
  readonly service: Service;
  lastChange = 0;
  private readonly subscriber: string;
  private readonly subject;
  private readonly unlist: () => void;
  /** Set while the client subscribes to the endpoints, which is when drains wait for it. */
  private endAwaited: (() => void) | undefined;
  /** The revision of the last published endpoints that the stream has sent or found unchanged. */
  private checked = -1;
  /** The revisions of the list that awaits an answer, the last accepted list, and the last list known to be in use. */
  private inFlight: number | undefined;
  private acknowledged = 0;
  private confirmed = 0;
  /** The accepted lists that are not confirmed yet, oldest first, and when the client should have switched to each. */
  private unconfirmed: { readonly revision: number; readonly dueMs: number }[] = [];
  private rejection: string | undefined;

  constructor(
    readonly name: string,
    readonly target: Target,
    private readonly host: WatchHost,
  ) {
    const { call, client, directory } = host;
    this.service = directory.follow(target.namespace, target.service, this);
    this.subscriber = `xds:${client.id}:${randomBytes(6).toString('base64url')}`;
    this.subject = { kind: 'services', namespace: target.namespace, services: [target.service] } as const;
    const rejectionOf = () => this.rejection ?? host.rejection;
    this.unlist = call.replica.subscribers.all.add({
      subject: this.subject,
      name: this.subscriber,
      user: call.caller.userName,
      address: call.caller.origin.address,
      sinceMs: Date.now(),
      position: this,
      get refusal() {
        return rejectionOf();
      },
    });
  }

  get told(): number {
    const { service, checked, host } = this;
    // A lookup can change the endpoints without changing their revision, but a drain cannot.
    return Math.max(0, service.endpoints?.revision === checked ? host.directory.publishedRevision(service) : checked);
  }

  /**
   * An ACK means only that the client has accepted a list. gRPC switches to it on other threads, and starts calls with
   * the old one until then. So the client gets some time, and another ACK must then show that it is still running.
   */
  confirm(revision: number): boolean {
    if (this.confirmed >= revision) return true;
    const list = this.unconfirmed.find((each) => each.revision >= revision);
    if (list && list.dueMs <= performance.now()) this.host.requestConfirmation();
    return false;
  }

  onPublished(settingsChanged: boolean): void {
    this.host.onPublished(settingsChanged);
  }

  /** Sets whether the client subscribes to the target's endpoints. */
  setAwaited(isAwaited: boolean): void {
    if (isAwaited === (this.endAwaited !== undefined)) return;
    const { replica, caller } = this.host.call;
    if (isAwaited) {
      this.endAwaited = replica.subscribers.add(this.subscriber, this.subject, this, caller.userName);
      return;
    }
    replica.subscribers.leave(this.subscriber);
    this.endAwaited = undefined;
    this.inFlight = undefined;
    this.checked = -1;
    this.acknowledged = this.confirmed = 0;
    this.unconfirmed = [];
  }

  /** Records that the stream has compared these endpoints with the client's, and sent them if they differed. */
  onChecked({ revision }: Endpoints, isSent: boolean): void {
    this.checked = revision;
    if (isSent) this.inFlight = this.lastChange = revision;
  }

  /** Called for the ACK of any endpoints response on the stream. */
  onAck(): void {
    const now = performance.now();
    this.confirmed = this.unconfirmed.findLast(({ dueMs }) => dueMs <= now)?.revision ?? this.confirmed;
    this.unconfirmed = this.unconfirmed.filter(({ dueMs }) => dueMs > now);
    if (this.inFlight === undefined) return;
    this.unconfirmed.push({ revision: this.inFlight, dueMs: now + limits.xdsSwitchMs });
    this.acknowledged = this.inFlight;
    this.inFlight = this.rejection = undefined;
    this.host.call.replica.subscribers.acknowledge(this.subscriber, this.acknowledged);
  }

  /** A NACK does not say which resource is invalid, so it applies to all that were in flight. */
  onNack(message: string): void {
    if (this.inFlight !== undefined) this.rejection = message;
    this.inFlight = undefined;
  }

  /** If the watch is still awaited, drains give its client time to reconnect. */
  close(): void {
    this.endAwaited?.();
    this.unlist();
    this.host.directory.unfollow(this.service, this);
  }
}
