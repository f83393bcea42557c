/** Runs the CLI in the test's own process. test/support/command.ts runs it as a child process. */
import { run } from '../../src/cli/program.js';
import { wordsOf } from '../support/words.js';
import { FakeTerminal } from './fake-terminal.js';

export interface CliOptions {
  readonly endpoints?: string | readonly string[];
  readonly token?: string | undefined;
  readonly environment?: object;
  /** The standard input, and the responses to prompts. */
  readonly input?: string | Uint8Array;
  readonly typed?: readonly string[];
  /** For a test that sets the terminal up, or watches it. */
  readonly terminal?: FakeTerminal;
}

/** @param line the arguments, or a text that is split at spaces outside single quotes */
export async function runCli(line: string | readonly string[], options: CliOptions = {}) {
  const { endpoints, token, environment, input, typed = [], terminal = new FakeTerminal() } = options;
  if (endpoints !== undefined) terminal.environment.QUORATE_ENDPOINTS = [endpoints].flat().join();
  if (token !== undefined) terminal.environment.QUORATE_TOKEN = token;
  Object.assign(terminal.environment, environment);
  if (input !== undefined) terminal.input = input;
  terminal.typed.push(...typed);
  const code = await run(typeof line === 'string' ? wordsOf(line) : line, terminal);
  return { code, output: terminal.output, errors: terminal.errors.join('\n') };
}
