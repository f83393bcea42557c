/**
 * Checks the recording that test/protocols/eureka/sloppy.long.test.ts uses against a real Eureka. `-- --update` records it
 * again.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { missingJava } from '../../support/java.js';
import { freePorts } from '../../support/ports.js';
import { Java } from './java.js';
import { Rest } from './rest.js';
import { corpus } from './sloppy/corpus.js';
import { outcomeOf, recordingFile } from './sloppy/outcome.js';

it.skipIf(missingJava)('a real Eureka responds to sloppy requests as recorded', async () => {
  await Java.build();
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-eureka-'));
  const java = new Java(directory);
  onTestFinished(async () => {
    await java.endAll();
    rmSync(directory, { recursive: true });
  });
  const [port = 0] = await freePorts(1);
  // Its only peer is itself.
  await java.server(port, [`http://localhost:${port}/eureka/`]);
  const rest = new Rest(`http://127.0.0.1:${port}/eureka/`);
  await expect.poll(() => rest.status('GET apps')).toBe(200);
  const lines: string[] = [];
  for (const [name, requests] of corpus)
    lines.push(`${JSON.stringify([name, await outcomeOf(rest, `APP${lines.length}`, requests)])}\n`);
  await expect(lines.join('')).toMatchFileSnapshot(recordingFile);
});
