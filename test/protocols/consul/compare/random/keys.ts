/** Random calls on keys, locks and sessions. */
import type { Dice } from '../../../etcd/fuzz/dice.js';

const keys = ['r/a', 'r/b', 'r/a/1', 'r/a/2', 'r/ab', 'r/'];
const prefixes = ['r/', 'r/a', 'r/a/', 'r/b', 'r/none'];
const values = ['', 'x', 'y', '{"a":1}'];

export class KeyCalls {
  private sessions = 0;

  constructor(private readonly dice: Dice) {}

  cleanup(): string[] {
    const destroy = (_: unknown, i: number) => `PUT /v1/session/destroy/$s${i + 1}`;
    return [...Array.from({ length: this.sessions }, destroy), 'DELETE /v1/kv/r/?recurse'];
  }

  write(): string {
    const { dice } = this;
    const key = dice.pick(keys);
    const options = [
      ...(dice.chance(0.4) ? [`cas=${this.index(key)}`] : []),
      ...(dice.chance(0.3) ? [`flags=${dice.pick(['0', '1', '3304740253564472344'])}`] : []),
    ];
    return `PUT /v1/kv/${key}${query(options)} ${dice.pick(values)}`;
  }

  read(): string {
    const { dice } = this;
    if (dice.chance(0.4)) return `GET /v1/kv/${dice.pick(keys)}${dice.pick(['', '', '?raw', '?consistent'])}`;
    const prefix = dice.pick(prefixes);
    return `GET /v1/kv/${prefix}?${dice.pick(['recurse', 'recurse', 'keys', 'keys&separator=/', 'keys&separator=a'])}`;
  }

  delete(): string {
    const { dice } = this;
    if (dice.chance(0.3)) return `DELETE /v1/kv/${dice.pick(prefixes)}?recurse`;
    const key = dice.pick(keys);
    return `DELETE /v1/kv/${key}${dice.chance(0.4) ? `?cas=${this.index(key)}` : ''}`;
  }

  lock(): string {
    const { dice } = this;
    const how = dice.pick(['acquire', 'acquire', 'release']);
    const flags = dice.chance(0.2) ? '&flags=7' : '';
    return `PUT /v1/kv/${dice.pick(keys)}?${how}=${this.recentSession()}${flags} ${dice.pick(values)}`;
  }

  /** @param checks the session fields that specify its checks */
  createSession(checks: object): string {
    const { dice } = this;
    const name = `s${++this.sessions}`;
    const body = {
      Name: name,
      // A lock delay would end at a different time on each server.
      LockDelay: '0s',
      ...(dice.chance(0.5) && { Behavior: dice.pick(['release', 'delete']) }),
      ...(dice.chance(0.5) && { TTL: dice.pick(['1h', '3600s', '24h']) }),
      ...checks,
    };
    return `${name} = ID of PUT /v1/session/create ${JSON.stringify(body)}`;
  }

  session(): string {
    const session = this.recentSession();
    return this.dice.weighted([
      [2, `PUT /v1/session/destroy/${session}`],
      [1, `PUT /v1/session/renew/${session}`],
      [2, `GET /v1/session/info/${session}`],
      [3, 'GET /v1/session/list'],
    ]);
  }

  /** Returns a random txn operation. */
  operation(): object {
    const { dice } = this;
    const key = { Key: dice.pick(keys) };
    const value = { Value: Buffer.from(dice.pick(values)).toString('base64') };
    const index = { Index: this.index(key.Key) };
    const session = { Session: this.recentSession() };
    return dice.weighted<object>([
      [4, { Verb: 'set', ...key, ...value }],
      [2, { Verb: 'cas', ...key, ...value, ...index }],
      [2, { Verb: 'lock', ...key, ...value, ...session }],
      [1, { Verb: 'unlock', ...key, ...value, ...session }],
      [2, { Verb: 'get', ...key }],
      [2, { Verb: 'get-tree', Key: dice.pick(prefixes) }],
      [1, { Verb: 'check-index', ...key, ...index }],
      [1, { Verb: 'check-session', ...key, ...session }],
      [1, { Verb: 'check-not-exists', ...key }],
      [1, { Verb: 'delete', ...key }],
      [0.5, { Verb: 'delete-tree', Key: dice.pick(prefixes) }],
      [1, { Verb: 'delete-cas', ...key, ...index }],
    ]);
  }

  /** Picks one of the last three sessions. `$s0` never exists. */
  private recentSession(): string {
    return `$s${Math.max(0, this.sessions - this.dice.below(3))}`;
  }

  /** Picks an index for a key, usually the current one. */
  private index(key: string): string {
    return this.dice.weighted([
      [6, `$index(${key})`],
      [2, '0'],
      [1, '1'],
    ]);
  }
}

function query(options: readonly string[]): string {
  return options.length === 0 ? '' : `?${options.join('&')}`;
}
