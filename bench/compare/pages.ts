/** What open pages of the console ask of the members, without the browsers: a stream each, and the reads with which their views answer its events. */

import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { createInterface } from 'node:readline';
import { finished } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { nextRestMs, shortestRestMs } from '../../src/console/data/rest.js';
import { isDue } from '../../src/console/keys/pace.js';
import { encrypted, sessions } from '../driver/connection.js';

/** By the name of an event and its JSON, which is not parsed: that would take time from the load. */
type Outdates = (event: string, data: string) => boolean;
/** All are made at the start and after a `reset`, too. */
type Reads = Readonly<Record<string, Outdates>>;

const never: Outdates = () => false;
const ofSubscribers: Outdates = (event, data) => event === 'subscribers' && data.includes('"services":true');
/** One that the row `register` changes. */
const ofService: Outdates = (event, data) => event === 'changes' && data.includes('"service-0"');

const frame: Reads = { '/session': never, '/services?stale=true': never, '/subscribers/services': ofSubscribers };

/** @param heartbeats that the page has heard already: people do not all come at the same moment */
function ofKeys(heartbeats: number): Outdates {
  let heard = heartbeats;
  let readAt = 0;
  return (event, data) => {
    const revision = Number(/"revision":(\d+)/.exec(data)?.[1]);
    const reads = event === 'reset' || (event === 'heartbeat' && isDue(revision - readAt, ++heard));
    if (reads) readAt = revision;
    return reads;
  };
}

/** Pages show these in turn: the five areas, and one service. */
const viewsOf = (turn: number): Reads[] => [
  { '/changes?stale=true': (event) => event === 'changes' },
  {},
  { '/documents?limit=1000&stale=true': never },
  { '/keys?stale=true': ofKeys(turn) },
  {},
  {
    '/services/bench/service-0/instances?stale=true': ofService,
    '/subscribers/services/bench/service-0': (event, data) => ofSubscribers(event, data) || ofService(event, data),
  },
];

/** The reads that say `backsOff`. */
const backsOff = /^\/(changes|subscribers\/services\/)/;

export class OpenPages {
  readonly failures = new Set<string>();
  private readonly plain = new http.Agent({ keepAlive: true });
  /** Whose certificate it is does not matter: the members are ours. */
  private readonly secure = new https.Agent({ keepAlive: true, rejectUnauthorized: false });
  private isClosed = false;

  /** Resolves when all have loaded. Each member serves each view. */
  static async open(addresses: readonly string[], count: number): Promise<OpenPages> {
    const pages = new OpenPages();
    const loading: Promise<void>[] = [];
    for (let turn = 0; loading.length < count; turn++)
      for (const view of viewsOf(turn).slice(0, count - loading.length))
        loading.push(pages.show(addresses[turn % addresses.length] ?? '', { ...frame, ...view }).catch(pages.fail));
    await Promise.all(loading);
    return pages;
  }

  close(): void {
    this.isClosed = true;
    this.plain.destroy();
    this.secure.destroy();
  }

  private async show(address: string, reads: Reads): Promise<void> {
    const readers = Object.entries(reads).map(([path, outdates]) => ({ outdates, read: this.paced(address, path) }));
    let event = '';
    const lines = createInterface(await this.get(address, '/events'));
    lines.on('error', this.fail).on('close', () => this.fail('its stream has ended'));
    lines.on('line', (line) => {
      if (line.startsWith('event: ')) event = line.slice('event: '.length);
      if (!line.startsWith('data: ')) return;
      for (const { outdates, read } of readers) if (outdates(event, line) || event === 'reset') void read();
    });
    await Promise.all(readers.map(({ read }) => read()));
    // Once more, which is also the read that the first `reset` asks for: none of a page's loading falls into the measurement.
    await Promise.all(readers.map(({ read }) => read()));
  }

  /** One read at a time, and one a second at most. What is returned resolves when the read that was asked for is made. */
  private paced(address: string, path: string): () => Promise<void> {
    let rested: Promise<unknown> = Promise.resolve();
    let due: Promise<void> | undefined;
    let restMs = shortestRestMs;
    const rest = async () => {
      await delay(restMs);
      restMs = nextRestMs(restMs, backsOff.test(path) && due !== undefined);
    };
    const read = async () => {
      due = undefined;
      if (this.isClosed) return;
      const done = this.get(address, path)
        .then((answer) => finished(answer.resume()))
        .catch(this.fail);
      rested = Promise.all([done, rest()]);
      await done;
    };
    return () => {
      due ??= rested.then(read);
      return due;
    };
  }

  private async get(address: string, path: string): Promise<IncomingMessage> {
    const session = sessions.get(address);
    const headers = session === undefined ? {} : { authorization: `Bearer ${session}` };
    const request = encrypted.has(address)
      ? https.get(`https://${address}/api/v1${path}`, { headers, agent: this.secure })
      : http.get(`http://${address}/api/v1${path}`, { headers, agent: this.plain });
    const [answer] = (await once(request.on('error', this.fail), 'response')) as [IncomingMessage];
    if (answer.statusCode !== 200) this.fail(`${path} answers ${answer.statusCode}`);
    return answer;
  }

  private readonly fail = (why: unknown): void => {
    if (!this.isClosed) this.failures.add(`a page of the console: ${why}`);
  };
}
