/** Options that every change of a document takes. */
import type { Command } from 'commander';
import { count } from '../../parse.js';
import type { Session } from '../../session.js';

export interface ChangeOptions {
  readonly ifVersion?: number;
  readonly wait?: number;
  readonly replace?: boolean;
  readonly again?: boolean;
  readonly author?: string;
  readonly comment?: string;
}

export function addChangeOptions(command: Command): Command {
  return addPublishOptions(
    command.option(
      '--if-version <n>',
      'only if this is the current version; 0: only if there is no such document',
      count,
    ),
  );
}

export function addPublishOptions(command: Command): Command {
  return addAuthorOptions(command)
    .option('--replace', 'take back a release that has the document')
    .option('--again', 'also a content that the guard of a release has taken back');
}

export function addAuthorOptions(command: Command): Command {
  return command
    .option('--author <name>', 'who makes the change (default: the user)')
    .option('--comment <text>', 'why');
}

/** What to send: the user's name stands in for an absent author. */
export async function changeOptions(options: ChangeOptions, ownName: Session['ownName']) {
  return {
    author: options.author ?? (await ownName()),
    replace: options.replace,
    again: options.again,
    ...(options.comment === undefined ? {} : { comment: options.comment }),
    ...(options.wait === undefined ? {} : { waitMs: options.wait }),
    ...(options.ifVersion === undefined ? {} : { ifVersion: options.ifVersion }),
  };
}
