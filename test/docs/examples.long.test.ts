/** Runs the examples in the README and the manual, and checks the output that they show. */

import { execFile, spawnSync } from 'node:child_process';

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../src/cli/program.js';
import { loadSettings } from '../../src/member/settings/settings.js';
import { routeNames } from '../../src/wire/http/routes.js';
import { FakeTerminal } from '../cli/fake-terminal.js';
import { TestCluster } from '../support/cluster.js';
import { Page } from './page.js';
import { callsIn } from './shell.js';
import { UserProject } from './user-project.js';

const connected = `import { connect } from 'quorate';
  const quorate = connect({ endpoints: '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103' });`;

/** Setup and cleanup code that a page's examples leave out. */
const around: Readonly<Record<string, readonly [string, string]>> = {
  'docs/guides/locks.md': [
    `${connected}
    const runJob = async (_job: { token: number; signal: AbortSignal }) => {};
    const lead = async (_token: number, signal: AbortSignal) => {
      process.emit('SIGTERM');
      if (!signal.aborted) throw new Error('SIGTERM did not end the term');
    };`,
    'await quorate.close();',
  ],
  'docs/guides/review.md': [connected, 'await quorate.close();'],
  'docs/reference/client-behavior.md': [`import { z } from 'zod'; ${connected}`, 'await quorate.close();'],
  'docs/guides/load-balancing.md': [
    `import { Client as ComputeClient } from '@grpc/grpc-js';
    import { once } from 'node:events';
    import { createServer } from 'node:http';
    import type { AddressInfo } from 'node:net';
    const provider = connect({ endpoints: '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103' });
    const server = createServer((_request, response) => response.end()).unref();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { address, port } = server.address() as AddressInfo;
    await provider.registry.register({ namespace: 'prod', service: 'basket', id: 'b1', address, port });
    const userId = 'ann';`,
    'compute.close(); services.close(); server.close(); await quorate.close(); await provider.close();',
  ],
};

describe('examples', () => {
  const programs = [
    'README.md',
    'docs/guides/typescript.md',
    'docs/reference/client-behavior.md',
    'docs/guides/service-discovery.md',
    'docs/guides/review.md',
    'docs/guides/locks.md',
    'docs/guides/load-balancing.md',
  ].map((file) => new Page(file));
  const tours = [
    'README.md',
    'docs/guides/service-discovery.md',
    'docs/guides/configuration.md',
    'docs/guides/promotion.md',
  ].map((file) => new Page(file));
  let cluster: TestCluster;
  let project: UserProject;
  beforeAll(async () => {
    [cluster, project] = await Promise.all([TestCluster.start(), UserProject.make()]);
    const endpoints = cluster.endpoints.join(',');
    const codes = programs.map((page): [string, string] => {
      const [before, after] = around[page.file] ?? ['', ''];
      const code = [before, ...page.blocks('ts'), after].join('\n');
      return [page.name, code.replaceAll('127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103', endpoints)];
    });
    await project.compile(new Map(codes));
  });
  afterAll(async () => {
    await cluster?.stop();
    await project?.remove();
  });

  it.each(programs)('in $file print the output in their comments', async (page) => {
    const promised = [
      ...page
        .blocks('ts')
        .join('\n')
        .matchAll(/console\.log\(.*\); \/\/ (.+)$/gm),
    ];
    const { stdout, stderr } = await project.run(page.name);
    expect(stderr).toBe('');
    expect(stdout).toBe(promised.map(([, output]) => `${output}\n`).join(''));
  });

  /** Runs a CLI command in this process, which is faster than spawning it. */
  async function runCommand([name, ...words]: readonly string[]): Promise<string> {
    expect(name).toBe('quorate');
    const terminal = new FakeTerminal();
    terminal.environment.QUORATE_ENDPOINTS = cluster.endpoints.join(',');
    const line = words.map((word) => (word.endsWith('.snapshot') ? path.join(project.directory, word) : word));
    const code = await run(line, terminal);
    // The guides give settings to services without instances, so that no member checks their example addresses.
    const errors = terminal.errors.filter((text) => !text.includes('had no instances or settings'));
    expect([code, ...errors], words.join(' ')).toEqual([0]);
    return terminal.output;
  }

  it.each(tours)('of CLI commands in $file succeed in order', async (page) => {
    const shell = page.blocks('console').join('');
    const calls = callsIn(shell);
    expect(calls.length).toBeGreaterThan(1);
    let printed = '';
    for (const call of calls) printed += await runCommand(call);
    for (const line of shell.split('\n')) if (!line.startsWith('$ ')) expect(printed).toContain(line);
  });

  it("of the HTTP API match curl's output, and the page lists every route", async ({ skip }) => {
    const page = new Page('docs/reference/http.md');
    const text = page.text.replace('GET /api/v1', 'GET ');
    expect(routeNames.filter((name) => !text.includes(`\`${name.replace('...', '')}\``))).toEqual([]);
    skip(spawnSync('curl', ['--version']).status !== 0, 'curl is not installed');
    const cart = { namespace: 'market', service: 'cart', id: 'c1', address: '127.0.0.1', port: 8080 };
    await cluster.client().registry.grant(cart, { ttlMs: 600_000 });
    const options = {
      cwd: project.directory,
      env: { PATH: process.env.PATH, API: `http://${cluster.endpoints[0]}/api/v1` },
    };
    for (const step of page.blocks('console').join('').split(/^\$ /m).slice(1)) {
      const [command, ...shown] = step.trimEnd().split('\n');
      // The stream of events ends with curl's time limit.
      const { stdout } = await promisify(execFile)('bash', ['-c', `${command} || [ $? = 28 ]`], options);
      const pattern = shown
        .join('\n')
        .replace(/[[\]{}.]/g, '\\$&')
        .replaceAll('…', '.*');
      expect(stdout, command).toMatch(new RegExp(`^${pattern}$`, 's'));
    }
  });

  it('of settings are valid', async () => {
    const [settings = ''] = new Page('docs/operations/security.md').blocks('yaml');
    const file = path.join(project.directory, 'cluster.yml');
    await writeFile(file, settings);
    expect(loadSettings(file)).toMatchObject({ insecure: false, tls: { members: 'require' } });
  });
});
