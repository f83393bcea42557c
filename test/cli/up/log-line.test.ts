import { describe, expect, it } from 'vitest';
import { prettyPrinter } from '../../../src/cli/up/output.js';
import { printable } from '../../../src/terminal/output/printable.js';
import { errorMessageOf } from '../../../src/testing/output.js';

describe('errorMessageOf', () => {
  it('extracts the error message from each log format', () => {
    expect(errorMessageOf('error: port 1 is taken')).toBe('port 1 is taken');
    expect(errorMessageOf('{"level":"error","time":"x","msg":"port 1 is taken"}')).toBe('port 1 is taken');
    expect(errorMessageOf('[10:00:00.000] ERROR: port 1 is taken')).toBe('port 1 is taken');
  });

  it('returns undefined for other lines', () => {
    expect(errorMessageOf('{"level":"info","msg":"member is up"}')).toBeUndefined();
    expect(errorMessageOf('{"level":"error","msg":"cut o')).toBeUndefined();
    expect(errorMessageOf('[10:00:00.000] INFO: member is up')).toBeUndefined();
  });
});

describe('readable', () => {
  it('shows a JSON line as text without the member, and other lines as they are', () => {
    const show = prettyPrinter(false);
    const line = show('{"level":"warn","time":"2026-01-01T10:00:00.000Z","member":"n1","ms":5,"msg":"slow disk"}');
    expect(line).toMatch(/^\[[\d-]{10}T\d\d:\d\d:\d\d\.\d{3}Z\] WARN: slow disk \{"ms":5\}$/);
    expect(show('Error: plain')).toBe('Error: plain');
  });

  it('prints its own colors but escapes control sequences in messages and malformed lines', () => {
    const show = (line: string) => printable(prettyPrinter(true)(line));
    const line = show(JSON.stringify({ level: 'warn', msg: 'a\u001b[8mb' }));
    expect(line).toContain('\u001b[33mWARN');
    expect(line).toContain('a\\x1b[8mb');
    expect([show('{\u001b[8m'), show('\u001b[8m')]).toEqual(['{\\x1b[8m', '\\x1b[8m']);
  });
});
