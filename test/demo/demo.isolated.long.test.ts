import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

it('the demo loses no request during a rollback and provider and leader failures, and cleans up', async () => {
  const temporary = await mkdtemp(path.join(tmpdir(), 'quorate-demo-test-'));
  try {
    // grpc-js's outlier detection sets a negative timeout if the addresses change while its timer is overdue.
    const quiet = '--disable-warning=TimeoutNegativeWarning';
    const demo = spawn(process.execPath, [quiet, '--import', 'tsx', 'demo/main.ts'], {
      cwd: root,
      env: { ...process.env, TMPDIR: temporary },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    let errors = '';
    demo.stdout.on('data', (chunk: Buffer) => {
      output += chunk.toString();
    });
    demo.stderr.on('data', (chunk: Buffer) => {
      errors += chunk.toString();
    });
    await once(demo, 'close');
    // The demo's output shows which request was lost and when.
    expect(demo.exitCode, `${output}\n${errors}`).toBe(0);
    expect(errors).toBe('');
    expect(output).toContain('Nothing failed.');
    expect(output).toMatch(
      /goes to 1 of 4 providers.*TAKEN_BACK.*1 of 1 canaries of \S+ failed, compared with 0 of 3 consumers/s,
    );
    const [, asked, responded, failed] = /^total +(\d+) +(\d+) +\d+ +(\d+)$/m.exec(output) ?? [];
    expect(Number(asked)).toBeGreaterThan(100);
    expect(responded).toBe(asked);
    expect(failed).toBe('0');
    expect((await readdir(temporary)).filter((name) => name.startsWith('quorate'))).toEqual([]);
  } finally {
    await rm(temporary, { recursive: true, force: true });
  }
}, 300_000);

it('the demo removes its data however often Ctrl-C is pressed', async () => {
  const temporary = await mkdtemp(path.join(tmpdir(), 'quorate-demo-test-'));
  const demo = spawn(process.execPath, ['--import', 'tsx', 'demo/main.ts', '--broken'], {
    cwd: root,
    env: { ...process.env, TMPDIR: temporary },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let presses: NodeJS.Timeout | undefined;
  try {
    demo.stdout.on('data', (chunk: Buffer) => {
      if (chunk.includes('Ctrl-C')) presses ??= setInterval(() => demo.kill('SIGINT'), 10);
    });
    await once(demo, 'close');
    expect(presses).toBeDefined();
    expect((await readdir(temporary)).filter((name) => name.startsWith('quorate'))).toEqual([]);
  } finally {
    clearInterval(presses);
    await rm(temporary, { recursive: true, force: true });
  }
}, 120_000);
