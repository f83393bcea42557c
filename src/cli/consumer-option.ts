/** For commands that read documents on behalf of a program. */
import { type Command, Option } from 'commander';
import { consumerVariable, parseConsumer } from '../client/consumer.js';
import { messageOf } from '../client/errors.js';
import type { ConsumerOptions } from '../client/options.js';
import { CommandError, CommandExit } from './exit-codes.js';
import type { Terminal } from './terminal.js';

const flag = '--consumer';

export function consumerOption(): Option {
  return new Option(
    `${flag} <who>`,
    `read what releases give to this name, or facts as JSON (env: ${consumerVariable})`,
  );
}

/** Undefined: it reads what is for all. */
export function consumerOfCommand(command: Command, { environment }: Terminal): ConsumerOptions | undefined {
  if (!command.options.some(({ long }) => long === flag)) return undefined;
  const { consumer } = command.opts<{ consumer?: string }>();
  const text = consumer ?? environment[consumerVariable];
  try {
    return text ? parseConsumer(text, consumer === undefined ? consumerVariable : flag) : undefined;
  } catch (error) {
    throw new CommandError(messageOf(error), CommandExit.USAGE);
  }
}
