import { execFileSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { droppedLogLines } from '../../src/base/system/log-output.js';
import { createLog, type LogOptions } from '../../src/member/log.js';

/** A log that writes to a named pipe, which is read only on request. */
function pipedLog(options: Partial<LogOptions> = {}) {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-log-'));
  const pipe = path.join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const openReader = () => openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  let reader = openReader();
  const fd = openSync(pipe, 'w');
  onTestFinished(() => {
    for (const each of [reader, fd]) closeSync(each);
    rmSync(directory, { recursive: true });
  });
  let text = '';
  return {
    log: createLog({ level: 'info', format: 'json', name: 'n1', fd, ...options }),
    withoutReader(action: () => void) {
      closeSync(reader);
      action();
      reader = openReader();
    },
    /** Returns all lines so far, once the last one contains `part`. */
    async readUntil(part: string): Promise<string[]> {
      const buffer = Buffer.alloc(65_536);
      await expect
        .poll(
          () => {
            text += buffer.toString('utf8', 0, readSync(reader, buffer));
            return text.endsWith('\n') && text.slice(-200).includes(part);
          },
          { interval: 2 },
        )
        .toBe(true);
      return text.trimEnd().split('\n');
    },
  };
}

describe.runIf(process.platform === 'linux')('a log whose reader', () => {
  test.each<Partial<LogOptions>>([{}, { format: 'pretty', level: 'error' }])(
    'stalls keeps 4 MiB, counts the other lines, and resumes: %j',
    async (options) => {
      const { log, readUntil } = pipedLog(options);
      const before = droppedLogLines();
      for (let line = 0; line < 600; line++) log.error({ line }, 'x'.repeat(10_000));
      const dropped = droppedLogLines() - before;
      expect(dropped).toBeGreaterThan(150);
      expect(dropped).toBeLessThan(200);
      await readUntil('dropped log lines');
      log.error({}, 'resumed');

      const lines = await readUntil('resumed');
      const numbers = lines.slice(0, -2).map((line) => Number(/"line":(\d+)/.exec(line)?.[1]));
      expect(numbers).toEqual(Array.from({ length: 600 - dropped }, (_, line) => line));
      expect(lines.at(-2)).toContain(`"lines":${dropped}`);
    },
  );

  test('restarts loses no line', async () => {
    const { log, withoutReader, readUntil } = pipedLog();
    withoutReader(() => log.info({}, 'meanwhile'));
    log.info({}, 'afterward');
    expect((await readUntil('afterward')).map((line) => JSON.parse(line).msg)).toEqual(['meanwhile', 'afterward']);
  });
});
