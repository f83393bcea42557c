/** Runs the same etcdctl commands against two stores and reports differing output. */
import { spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isRecorded, recorded, responseAt, type Transcript } from '../recorded.js';
import type { Store } from '../store.js';
import { documented } from './documented.js';
import { Etcdctl } from './etcdctl.js';
import { maskedLines } from './mask.js';
import { type Command, parseScript } from './script.js';

const eventuallyMs = 10_000;
const pauseMs = 200;

export interface CompareOptions {
  /** The path of etcdctl. */
  readonly etcdctl: string;
  /** Includes the slow commands. */
  readonly whole: boolean;
  /** A file in this directory. Defaults to script.txt. */
  readonly script?: string;
  readonly print?: (line: string) => void;
}

export interface ScriptComparison {
  /** What each command printed with etcd. */
  readonly transcript: Transcript<string[]>;
  /** One text per command whose outputs differ. */
  readonly differences: readonly string[];
}

/** Returns the masked output of the command at position `at` in the run. */
type Side = (command: Command, at: number) => Promise<string[]>;

/** Returns the name of the recording for this etcdctl version. Recordings cover the short script on one member. */
export function recordingOf(etcdctl: string): string {
  const { stdout } = spawnSync(etcdctl, ['version'], { encoding: 'utf8' });
  return `etcdctl-${/\d+\.\d+/.exec(stdout ?? '')?.[0]}`;
}

/** Returns why the installed etcdctl has no matching recording, or undefined if it has one. */
export function missingRecording(): string | undefined {
  if (isRecorded(recordingOf('etcdctl'))) return undefined;
  return 'NOT COMPARED WITH ETCD: no etcdctl of a version in test/protocols/etcd/recorded is installed (Debian: etcd-client)';
}

export async function compareCommands(
  etcd: Store | 'recorded',
  ours: Store,
  options: CompareOptions,
): Promise<ScriptComparison> {
  const runners: Etcdctl[] = [];
  const liveSide = async (store: Store): Promise<Side> => {
    const runner = new Etcdctl(options.etcdctl, store, await mkdtemp(path.join(tmpdir(), 'etcdctl-')));
    runners.push(runner);
    return async (command) => maskedLines(await runner.run(command), command.words, runner.directory);
  };
  try {
    const judge = etcd === 'recorded' ? recordedSide(options.etcdctl) : await liveSide(etcd);
    return await runScript([judge, await liveSide(ours)], options);
  } finally {
    for (const runner of runners) {
      await runner.stop();
      await rm(runner.directory, { recursive: true, force: true });
    }
  }
}

function recordedSide(etcdctl: string): Side {
  const transcript = recorded<string[]>(recordingOf(etcdctl));
  return async ({ words }, at) => responseAt(transcript, at, words.join(' '));
}

async function runScript(sides: readonly Side[], options: CompareOptions): Promise<ScriptComparison> {
  const { whole, script: file = 'script.txt', print } = options;
  const script = parseScript(await readFile(new URL(file, import.meta.url), 'utf8'));
  const transcript: Transcript<string[]> = [];
  const differences: string[] = [];
  for (const [at, command] of script.filter(({ slow }) => whole || !slow).entries()) {
    const [etcd, ours] = await outputsOf(sides, command, at);
    transcript.push([command.words.join(' '), etcd]);
    if (isDeepStrictEqual(etcd, ours) || documented(command) !== undefined) continue;
    const difference = describe(file, command, etcd, ours);
    differences.push(difference);
    print?.(difference);
  }
  return { transcript, differences };
}

async function outputsOf(sides: readonly Side[], command: Command, at: number): Promise<[string[], string[]]> {
  const end = performance.now() + (command.mode.kind === 'eventually' ? eventuallyMs : 0);
  for (;;) {
    const [etcd = [], ours = []] = await Promise.all(sides.map((side) => side(command, at)));
    if (isDeepStrictEqual(etcd, ours) || performance.now() >= end) return [etcd, ours];
    await delay(pauseMs);
  }
}

function describe(file: string, { line, words }: Command, etcd: readonly string[], ours: readonly string[]): string {
  const lines = [
    ...etcd.filter((text) => !ours.includes(text)).map((text) => `  etcd: ${text}`),
    ...ours.filter((text) => !etcd.includes(text)).map((text) => `  ours: ${text}`),
  ];
  return `${file}:${line}: etcdctl ${words.join(' ')}\n${lines.join('\n') || '  the order differs'}`;
}
