/** Consul's own CLI, as judge/build.mjs builds it. */

import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { untilSucceeds } from '../../../support/until.js';
import { missingConsul, program } from '../judge/agent.js';
import { ToolFixture } from './fixture.js';

const missing = missingConsul();
if (missing) console.warn(missing);

/** Polls slowly, because each probe starts the CLI. */

describe.skipIf(missing)("Consul's CLI", () => {
  let stage: ToolFixture;
  beforeAll(async () => {
    stage = await ToolFixture.start();
  });
  afterAll(() => stage?.stop());

  function consul(command: string): { code: number | null; output: string } {
    const options = { env: { CONSUL_HTTP_ADDR: stage.address }, encoding: 'utf8', timeout: 60_000 } as const;
    const { status, stdout, stderr } = spawnSync(program, command.split(' '), options);
    return { code: status, output: stdout + stderr };
  }

  test.each([
    ['operator raft list-peers', /^n\d +[\da-f-]{36} +127\.0\.0\.1:\d+ +leader +true +3 +\d+ +-$/m],
    ['operator autopilot get-config', /^CleanupDeadServers = false$/m],
    ['operator autopilot state', /^Healthy: +true\nFailure Tolerance: +1$/m],
    ['info', /^raft:\n\tapplied_index = \d+$/m],
    ['members', /^localhost +127\.0\.0\.1:\d+ +alive +client +1\.16\.2 /m],
  ])('consul %s', async (command, printed) => {
    await untilSucceeds(`it prints ${printed}`, () => {
      const { code, output } = consul(command);
      expect(code, output).toBe(0);
      return printed.test(output);
    });
  });

  test.each([
    ['operator raft remove-peer -id=n2', 'quorate cluster remove'],
    ['operator autopilot set-config -min-quorum=3', 'read-only'],
    ['keyring -list', 'quorate certs'],
    ['leave', 'quorate cluster remove'],
    ['acl bootstrap', 'quorate auth'],
  ])('consul %s fails and suggests %s', (command, advice) => {
    expect(consul(command)).toMatchObject({ code: 1, output: expect.stringContaining(advice) });
  });

  test('shows a killed member as failed', async () => {
    await stage.loseLeader();
    await untilSucceeds('autopilot is unhealthy', () =>
      /^Healthy: +false\nFailure Tolerance: +0$/m.test(consul('operator autopilot state').output),
    );
    expect(consul('members').output).toMatch(/^n\d .* failed +server /m);
  });
});
