/**
 * Tests unmodified Consul clients for Node, Python and Go, and exits with 1 if any fails. Requires Go. Skips
 * python-consul if it is not installed.
 *
 * Usage: npm run verify -- consul [--against consul]
 * Set CONSUL_HTTP_ADDR to use a server that is already running.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { downloadVariables } from '../../../../tools/download-variables.mjs';
import { ConsulAgent } from '../judge/agent.js';
import { startQuorate } from '../quorate.js';
import type { Server } from '../server.js';

const { values } = parseArgs({
  options: {
    /** `consul` runs the tests against real Consul, to validate the tests themselves. */
    against: { type: 'string', default: 'quorate' },
  },
});
const home = import.meta.dirname;
const members = 3;

const server = await start();
try {
  const address = server === undefined ? process.env.CONSUL_HTTP_ADDR : new URL(server.url).host;
  const env = { ...process.env, CONSUL_HTTP_ADDR: address };
  const codes = [
    await run('npx', ['vitest', 'run', 'test/protocols/consul/clients'], path.join(home, '../../../..'), env),
    await run('go', ['run', '.'], path.join(home, 'go'), { ...env, ...downloadVariables() }),
  ];
  process.exitCode = codes.every((code) => code === 0) ? 0 : 1;
} finally {
  await server?.stop();
}

async function start(): Promise<Server | undefined> {
  if (process.env.CONSUL_HTTP_ADDR !== undefined) return undefined;
  return values.against === 'consul' ? ConsulAgent.start() : startQuorate(members);
}

async function run(command: string, args: readonly string[], cwd: string, env: NodeJS.ProcessEnv): Promise<unknown> {
  const child = spawn(command, args, { cwd, env, stdio: ['ignore', 'inherit', 'inherit'] });
  const [code] = await once(child, 'exit');
  return code;
}
