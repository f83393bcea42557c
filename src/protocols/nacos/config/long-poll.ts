/** `POST v1/cs/configs/listener`, with which Node's client and Java 1.x wait for changes. */
import { limits } from '../../../base/limits.js';
import type { Consumer } from '../../../core/model/consumer.js';
import { type Poller, rejectionOf } from '../../../server/config/polling/pollers.js';
import type { HttpCall } from '../../../server/http/http-call.js';
import { LongPoll } from '../../../server/http/long-poll.js';
import { invalid } from '../errors.js';
import { programOf } from '../naming/consumer-links.js';
import type { Parameters } from '../parameters.js';
import { text, uncached } from '../responses.js';
import { consumerOf, httpClientOf } from './consumers.js';
import type { ConfigContext } from './context.js';
import { forEachInTurns, type Listened, listenedOf, requireReadable } from './listened.js';
import type { NacosName } from './names.js';
import { notText, type Served } from './served.js';

const [endOfLine, endOfField] = ['\x01', '\x02'];
/** The response comes this long before the client's timeout. */
const marginMs = 500;
/** Estimated heap usage per document of a waiting poll. */
const documentBytes = 1_024;

export function onLongPoll(parameters: Parameters, call: HttpCall, context: ConfigContext): void {
  const listened = listenedOf(parseEntries(parameters.required('Listening-Configs')), context);
  const consumer = consumerOf(httpClientOf(call));
  const waitMs = waitOf(call);
  requireReadable(call, listened);
  call.retain(listened.length * documentBytes);
  const poll = new ListenerPoll(call, context, consumer, listened);
  call.readAt(undefined, () => poll.start(waitMs));
}

function parseEntries(list: string): (NacosName & { md5: string })[] {
  // Nacos decodes the list a second time, so scripts may have encoded it twice.
  const decoded = list.replace(/%(?:01|02|3A)/gi, decodeURIComponent);
  const lines = decoded.trim().split(endOfLine, limits.nacosListensPerRequest + 2);
  return lines.filter(Boolean).map((line) => {
    const [dataId = '', group = '', md5, tenant = '', ...rest] = line.split(endOfField, 5);
    if (md5 === undefined || rest.length > 0)
      throw invalid(
        'each entry of Listening-Configs must be dataId%02group%02md5%01, with %02tenant before %01 if needed',
      );
    return { dataId, group, tenant, md5 };
  });
}

function waitOf({ metadata }: HttpCall): number {
  const [timeout = '0'] = metadata.get('long-pulling-timeout');
  if (!/^\d{1,15}$/.test(String(timeout))) throw invalid('Long-Pulling-Timeout must be a number of milliseconds');
  if (String(metadata.get('long-pulling-timeout-no-hangup')[0]).toLowerCase() === 'true') return 0;
  return Math.min(Number(timeout) - marginMs, limits.httpWaitMs);
}

class ListenerPoll extends LongPoll {
  /** Undefined for a document that is hidden, or if the member has no room for another consumer. */
  private readonly pollers = new Map<Listened, Poller | undefined>();
  /** Ends the poll on time even during a check, which can take many event loop turns. */
  private deadline: NodeJS.Timeout | undefined;
  private isChecking = false;
  private isOutdated = false;
  private isDue = false;

  constructor(
    call: HttpCall,
    private readonly context: ConfigContext,
    private readonly consumer: Consumer,
    private readonly listened: readonly Listened[],
  ) {
    super(call);
  }

  start(waitMs: number): void {
    const { call, context } = this;
    call.onEnd = () => {
      clearTimeout(this.deadline);
      this.cancel();
    };
    call.onPermissionsChanged = () => context.waiters.wake(this);
    call.endsAtStop = waitMs > 0;
    this.isDue = waitMs <= 0;
    if (waitMs > 0) this.deadline = setTimeout(() => this.stopWaiting(), waitMs);
    this.read();
  }

  override wake(): void {
    this.isOutdated = true;
    if (this.isChecking) return;
    this.isChecking = true;
    super.wake();
  }

  protected unsubscribe(): void {
    this.context.waiters.remove(this);
  }

  protected stopWaiting(): void {
    this.respond([]);
  }

  protected read(): void {
    const { call, context, listened } = this;
    const changed: NacosName[] = [];
    this.isChecking = true;
    this.isOutdated = false;
    context.waiters.add(
      this,
      listened.map(({ document }) => document),
    );
    forEachInTurns(
      call,
      listened,
      (each) => void (this.hasChanged(each) && changed.push(each.name)),
      () => {
        this.isChecking = false;
        if (changed.length > 0 || this.isDue) this.respond(changed);
        else if (this.isOutdated) this.wake();
        else this.wait();
      },
    );
  }

  private hasChanged(listened: Listened): boolean {
    const served = this.context.documents.find(listened.document, this.consumer, this.call.permissions);
    const hasChanged = served.md5 !== undefined && served.md5 !== listened.md5;
    if (!this.pollers.has(listened)) this.pollers.set(listened, this.track(listened, served));
    const poller = this.pollers.get(listened);
    // A rejection is recorded at the start of a poll, so let the client start another.
    if (poller && (served.kind === 'binary') !== (poller.request.rejection !== undefined)) this.isDue = true;
    // A client that crashes on the new value does not poll again, so it counts as a recipient once it is told to query.
    else if (served.kind !== 'hidden') poller?.deliver({ version: served.version?.version ?? 0 }, !hasChanged);
    return hasChanged;
  }

  private track({ document: { namespace, key } }: Listened, { kind }: Served): Poller | undefined {
    if (kind === 'hidden') return undefined;
    return this.call.pollers.track(this.call, {
      namespace,
      selection: `key ${key}`,
      selects: equalTo(key),
      consumer: this.consumer,
      instances: this.context.links.lookupFor(programOf(httpClientOf(this.call))),
      isPassive: true,
      cursor: undefined,
      rejection: kind === 'binary' ? rejectionOf(notText, 0) : undefined,
      ttlMs: limits.pollerTtlMs,
    });
  }

  private respond(changed: readonly NacosName[]): void {
    const lines = changed.map(({ dataId, group, tenant }) => [dataId, group, tenant || []].flat().join(endOfField));
    const body = encodeURIComponent(lines.map((line) => line + endOfLine).join(''));
    this.call.reply(text(body, 200, uncached));
  }
}

/** A poller outlives its poll, so its selector must not keep the request alive. */
function equalTo(key: string): (other: string) => boolean {
  const copy = Buffer.from(key).toString();
  return (other) => other === copy;
}
