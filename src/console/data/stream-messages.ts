/** What tabs and the stream that they share say to each other. */
import type { Events } from '../../wire/http/events.js';

export type StreamEvent = { [Name in keyof Events]: { name: Name; data: Events[Name] } }[keyof Events];

export type ToTab = (StreamEvent & { resumeAfter?: number | undefined }) | { name: 'broken'; retryAt: number };

export type FromTab =
  /** Said again every `renewMs`, as nothing tells a worker that a tab has crashed. */
  | { name: 'follow'; after: number | undefined }
  | { name: 'leave' }
  /** At once and from scratch: the person asks for it, or is somebody else now. */
  | { name: 'reopen' };

export const renewMs = 20_000;
/** Without a word for so long, the member counts as gone. It sends one every 2 s. */
export const silenceMs = 5000;
