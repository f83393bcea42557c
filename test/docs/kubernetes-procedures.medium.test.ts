/** A block that is pasted into a shell must not go on after an error. `verify -- manifests` runs the real commands. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Page } from './page.js';

const programs = ['quorate', 'kubectl', 'helm', 'rm', 'deploy/kubernetes/rollout.sh', 'deploy/kubernetes/restore.sh'];

/** Each program prints a dot to descriptor 3, and call number `$failing` fails. Like kubectl, it rejects empty input. */
const stubs = `stub() {
  case "$*" in *'--filename -') read -r _ || return 1 ;; esac
  read -r calls < calls
  echo $((calls + 1)) > calls
  printf . >&3
  [ "$calls" != "$failing" ] && echo output
}
${programs.map((name) => `${name}() { stub "$@"; }`).join('\n')}
echo 0 > calls`;

const blocks = ['kubernetes', 'kubernetes-backups'].flatMap((name) =>
  new Page(`docs/operations/${name}.md`).blocks('sh'),
);

const cwd = mkdtempSync(path.join(tmpdir(), 'quorate-'));
afterAll(() => rmSync(cwd, { recursive: true }));

test.skipIf(process.platform === 'win32').each(blocks.map((block) => [block.split('\n')[0], block]))(
  'stops at its first error: %s',
  (_, block) => {
    const run = (failing: number) => {
      const script = `failing=${failing}\n${stubs}\n${block}`;
      const { status, output } = spawnSync('bash', ['-c', script], { cwd, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
      return { status, calls: output[3]?.length ?? 0 };
    };
    const complete = run(-1);
    expect(complete.status).toBe(0);
    for (let failing = 0; failing < complete.calls; failing++)
      expect(run(failing)).toEqual({ status: 1, calls: failing + 1 });
  },
);
