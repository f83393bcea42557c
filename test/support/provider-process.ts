/** Registers service instances from a separate process, which a test can kill or pause. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { until } from './until.js';

const client = new URL('../../dist/client/index.js', import.meta.url).href;

/** The child program. It registers each instance with its own lease and keeps the leases alive. */
const program = `
const { connect } = await import(process.env.CLIENT);
const { endpoints, service, ids, ttlMs } = JSON.parse(process.env.INSTANCES);
const { registry } = connect({ endpoints });
const data = (id) => ({ namespace: 'prod', service, id, address: '127.0.0.1', port: 5000 });
await Promise.all(ids.map((id) => registry.register(data(id), { ttlMs })));
console.log('registered');
`;

export interface Provided {
  readonly service: string;
  readonly ids: readonly string[];
  readonly ttlMs: number;
}

export class ProviderProcess {
  private output = '';

  private constructor(private readonly child: ChildProcess) {
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (chunk: Buffer) => {
        this.output += chunk.toString();
      });
  }

  /** Resolves once all instances are registered. The caller must kill the process, even if the test fails. */
  static async start(endpoints: readonly string[], provided: Provided): Promise<ProviderProcess> {
    const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
      env: { ...process.env, CLIENT: client, INSTANCES: JSON.stringify({ endpoints, ...provided }) },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const started = new ProviderProcess(child);
    try {
      await until('its instances are registered', () => {
        if (child.exitCode !== null) throw new Error(`the provider exited: ${started.output}`);
        return started.output.includes('registered');
      });
    } catch (error) {
      await started.kill();
      throw error;
    }
    return started;
  }

  /** Freezes the process while its connections stay open. */
  pause(): void {
    this.child.kill('SIGSTOP');
  }

  resume(): void {
    this.child.kill('SIGCONT');
  }

  async kill(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    const ended = once(this.child, 'exit');
    this.child.kill('SIGKILL');
    await ended;
  }
}
