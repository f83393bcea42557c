import { InvalidArgumentError, Option } from 'commander';

/** @param effect what the override allows, such as "bypass a freeze" */
export function overrideOption(effect: string): Option {
  const description = `${effect}, and record this reason (needs the permission "config override")`;
  return new Option('--override <reason>', description).argParser((text) => {
    if (text.trim() === '') throw new InvalidArgumentError('The value must not be empty.');
    return text;
  });
}
