import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { findPython } from '../../../../examples/compute/python.js';
import { runTool } from '../../../support/tool.js';
import { serverUnderTest } from './server-under-test.js';

const python = findPython();
if (python === undefined) console.warn('NOT TRIED WITH python-consul: python3 cannot import flask and consul');

describe.skipIf(python === undefined)('python-consul', () => {
  const server = serverUnderTest();

  test('handles keys, locks, services and cluster queries', async () => {
    const program = path.join(import.meta.dirname, 'python_consul.py');
    const { code, output } = await runTool(python ?? '', [program], {
      ...process.env,
      CONSUL_HTTP_ADDR: server.address,
    });
    expect(output).toBe('ok keys\nok locks\nok services\nok cluster\n');
    expect(code).toBe(0);
  });
});
