/**
 * Controls a driver: a small program that calls one SDK and nothing else, so that all SDKs can run the same scenario.
 *
 * A driver takes its settings from SERVERS, APP, TIER (a connection label), USERNAME and PASSWORD. It reads one JSON
 * command per line, and prints a result or an error for each, and an event whenever the SDK calls a listener. These
 * lines start with "> ", because some SDKs log to standard output. A missing document is the empty string.
 */
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { hasEnded } from '../../../compat/processes.js';
import { Program, type ProgramOptions } from './program.js';
import type { Toolchain } from './toolchains.js';

export const Hosts = z.array(
  z.object({
    ip: z.string(),
    port: z.number(),
    weight: z.number(),
    healthy: z.boolean(),
    ephemeral: z.boolean(),
    metadata: z.record(z.string(), z.string()),
  }),
);
export type Hosts = z.infer<typeof Hosts>;

const Message = z.union([
  z.object({ document: z.string(), content: z.string() }),
  z.object({ service: z.string(), hosts: Hosts }),
  z.object({ error: z.string() }),
  z.object({ result: z.unknown() }),
]);

export interface Arguments {
  readonly group?: string;
  readonly content?: string;
  readonly md5?: string;
  readonly betaIps?: string;
  readonly port?: number;
  readonly ports?: readonly number[];
  readonly persistent?: boolean;
}

export class Driver extends Program {
  private readonly contents = new Map<string, string[]>();
  private readonly lists = new Map<string, Hosts[]>();
  private readonly pending: { resolve(result: unknown): void; reject(error: Error): void }[] = [];

  constructor(toolchain: Toolchain, options: ProgramOptions) {
    super(toolchain, options);
    const { stdin, stdout } = this.child;
    // The close event below reports the failure.
    stdin?.on('error', () => {});
    if (stdout) createInterface(stdout).on('line', (line) => line.startsWith('> ') && this.receive(line.slice(2)));
    this.child.on('close', () => {
      for (const { reject } of this.pending.splice(0)) reject(new Error('the driver exited'));
    });
  }

  call(op: string, name = '', more: Arguments = {}): Promise<unknown> {
    if (hasEnded(this.child)) return Promise.reject(new Error('the driver exited'));
    this.child.stdin?.write(`${JSON.stringify({ op, name, group: 'DEFAULT_GROUP', ...more })}\n`);
    return new Promise((resolve, reject) => this.pending.push({ resolve, reject }));
  }

  /** Returns whether a write succeeded. Some SDKs return false for a rejected write, and others throw. */
  async succeeds(op: string, name: string, more?: Arguments): Promise<boolean> {
    return (await this.call(op, name, more).catch(() => false)) === true;
  }

  /** Returns every value that the document's listener has received. */
  received(document: string): readonly string[] {
    return this.contents.get(document) ?? [];
  }

  /** Returns every list that the service's listener has received. */
  pushed(service: string): readonly Hosts[] {
    return this.lists.get(service) ?? [];
  }

  private receive(line: string): void {
    const message = Message.parse(JSON.parse(line));
    if ('document' in message)
      this.contents.set(message.document, [...this.received(message.document), message.content]);
    else if ('service' in message) this.lists.set(message.service, [...this.pushed(message.service), message.hosts]);
    else if ('error' in message) this.pending.shift()?.reject(new Error(message.error));
    else this.pending.shift()?.resolve(message.result);
  }
}
