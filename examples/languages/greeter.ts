/** One running process of an example. */
import type { ChildProcess } from 'node:child_process';
import * as z from 'zod';
import { collect, hasEnded, launch } from '../../test/compat/processes.js';
import type { Launch } from './languages.js';

const Greeting = z.object({ message: z.string(), peers: z.array(z.string()) });
export type Greeting = z.infer<typeof Greeting>;

export class Greeter {
  readonly child: ChildProcess;
  readonly log: () => string;

  constructor(
    { program, args, env }: Launch,
    readonly port: number,
    settings: NodeJS.ProcessEnv,
  ) {
    // Do not inherit proxy or QUORATE_* variables, which could send requests elsewhere.
    const { PATH, HOME } = process.env;
    this.child = launch([program, ...args], {
      env: { PATH, HOME, ...env, ...settings, PORT: String(port) },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.log = collect(this.child.stderr);
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** The consumer name. */
  get name(): string {
    return `greeter-127.0.0.1-${this.port}`;
  }

  /** Returns undefined if the process is not listening yet. */
  async greeting(): Promise<Greeting | undefined> {
    if (hasEnded(this.child)) throw new Error(`${this.name} has exited`);
    const response = await fetch(`http://${this.address}/`, { signal: AbortSignal.timeout(10_000) }).catch(() => {});
    return response ? Greeting.parse(await response.json()) : undefined;
  }
}
