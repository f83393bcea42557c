/** What the drill's programs have in common. Each reports the mode that it holds, whenever that may have changed. */
import { setTimeout as pause } from 'node:timers/promises';
import type { MemberAddresses } from 'quorate/testing';
import { input, type Login, report } from '../../program.js';

export interface ProgramInput extends Login {
  readonly members: readonly MemberAddresses[];
  /** Which of the file's programs to run. */
  readonly program: string;
  /** The service that the program registers. */
  readonly service: string;
  /** The URL of the client library, if it is not this checkout's. */
  readonly library?: string;
}

export interface ModeMessage {
  readonly mode: string;
}

export const settings = input<ProgramInput>();
export const endpoints = settings.members.map(({ client }) => client);
export const authorization = `Basic ${btoa(`${settings.user}:${settings.password}`)}`;

export function hold(mode: string): void {
  report<ModeMessage>({ mode });
}

export function holdDocument(text: string | undefined): void {
  hold(text?.replace('mode=', '') ?? 'none');
}

/** The service `web` has one instance, whose port is the mode. */
export function holdPorts(ports: readonly unknown[]): void {
  hold(ports.join() || 'none');
}

/** Runs `step` again and again, and moves to the next member whenever it fails. */
export async function forever(step: (member: MemberAddresses) => Promise<unknown>): Promise<void> {
  for (;;)
    for (const member of settings.members)
      try {
        for (;;) await step(member);
      } catch {
        await pause(500);
      }
}

export async function runOneOf(programs: Readonly<Record<string, () => unknown>>): Promise<void> {
  // Keeps the process alive.
  process.on('message', () => {});
  await programs[settings.program]?.();
}
