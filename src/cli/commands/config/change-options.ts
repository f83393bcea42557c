/** Options shared by all commands that change a document. */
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
      'compare-and-swap: apply only if this is the current version; 0 means the document must not exist',
      count,
    ),
  );
}

export function addPublishOptions(command: Command): Command {
  return addAuthorOptions(command)
    .option('--replace', 'abort any open canary release of the document')
    .option('--again', 'allow content that canary analysis has already rolled back');
}

export function addAuthorOptions(command: Command): Command {
  return command
    .option('--author <name>', 'author to record in the history (default: the current user)')
    .option('--comment <text>', 'comment to record in the history');
}

/** Builds the request options. The author defaults to the current user. */
export async function changeOptions(options: ChangeOptions, ownName: Session['currentUser']) {
  return {
    author: options.author ?? (await ownName()),
    replace: options.replace,
    again: options.again,
    ...(options.comment === undefined ? {} : { comment: options.comment }),
    ...(options.wait === undefined ? {} : { waitMs: options.wait }),
    ...(options.ifVersion === undefined ? {} : { ifVersion: options.ifVersion }),
  };
}
