/** A member with authentication and secrets, and a directory to apply to it. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { Release } from '../../../src/client/index.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { runCli } from '../../cli/run-cli.js';
import { save } from '../../cli/workplace.js';
import { evidence } from '../../core/machine/release-builders.js';
import { startMember } from '../../server/secrets/fixture.js';

/** Contents by path. Null deletes a file. */
export type Files = Readonly<Record<string, string | Uint8Array | null>>;

export const DIFFERENT = 7;

export function failure(code: number, text: string | RegExp) {
  return { code, errors: typeof text === 'string' ? expect.stringContaining(text) : expect.stringMatching(text) };
}

/** Changes to an empty working directory for the rest of the test. */
export function inEmptyFolder(): void {
  const [home, folder] = [process.cwd(), mkdtempSync(path.join(tmpdir(), 'quorate-'))];
  process.chdir(folder);
  onTestFinished(() => {
    process.chdir(home);
    rmSync(folder, { recursive: true });
  });
}

export function write(files: Files, directory = 'shop'): void {
  for (const [file, content] of Object.entries(files))
    if (content === null) rmSync(path.join(directory, file), { recursive: true });
    else save(path.join(directory, file), content);
}

export function manifest(...lines: string[]): Files {
  return { 'quorate.yaml': ['name: shop', ...lines, ''].join('\n') };
}

export async function startSite() {
  const member = await startMember();
  const environment: Record<string, string> = {
    PATH: process.env.PATH ?? '',
    QUORATE_ENDPOINTS: member.endpoint,
    QUORATE_TOKEN: member.users.session('root'),
  };
  const quorate = (line: string, more: Record<string, string> = {}, terminal = new FakeTerminal()) =>
    runCli(line, { environment: { ...environment, ...more }, terminal });
  return {
    ...member,
    environment,
    quorate,
    /** Applies the directory, and checks that a plan is empty afterward. */
    async converge(options = '', directory = 'shop') {
      const result = await quorate(`apply ${directory} --yes ${options}`.trim());
      expect(result.code, result.errors).toBe(0);
      const again = await quorate(`plan ${directory}`);
      expect(again.code, again.output + again.errors).toBe(0);
      return result;
    },
    /** Runs a command, and checks that it has written nothing. */
    async unchanged(line: string, more?: Record<string, string>) {
      const state = async () => [
        member.replica.machine.revision,
        await member.client.auth.users(),
        await member.client.auth.roles(),
        await member.client.quotas.list(),
        await member.client.webhooks.list(),
      ];
      const before = await state();
      const result = await quorate(line, more);
      expect(await state()).toEqual(before);
      return result;
    },
    as: (...grants: string[]) => ({ QUORATE_TOKEN: member.users.with(...grants).secret }),
    text: async (name: string) => (await member.config.get(name))?.text(),
    async openReleases(namespace = 'prod') {
      const open: Release[] = [];
      for await (const release of member.config.releases.list(namespace, { open: true })) open.push(release);
      return open;
    },
    /** Has canary analysis roll a release back. */
    rollBack({ namespace, id }: Release) {
      const seen = { namespace, id, movedAt: id, round: 0, nextLimit: 0 };
      member.replica.apply({ kind: 'releaseJudge', ...seen, evidence: evidence({ refused: 1 }) });
    },
  };
}
