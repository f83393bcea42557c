/** Renamed flags. Help shows only the new name, and the old name keeps working for existing scripts. */
import { type Command, Option } from 'commander';

export class RenamedOption extends Option {
  constructor(
    flags: string,
    readonly oldFlag: string,
    description: string,
  ) {
    super(flags, description);
  }

  /** Both flags store their value under the old flag's key, which `conflicts` must use too. */
  override attributeName(): string {
    return new Option(this.oldFlag).attributeName();
  }
}

export function addOldFlags(command: Command): void {
  for (const option of command.options.filter((each) => each instanceof RenamedOption))
    addHiddenAlias(command, option, option.oldFlag);
}

/** Adds another flag for an option. It inherits the option's key, parser, choices and conflicts. */
export function addHiddenAlias(command: Command, option: Option, long: string): void {
  const flags = option.flags.replace(/^\S+/, long);
  const attributeName = () => option.attributeName();
  command.addOption(Object.assign(Object.create(option), { flags, long, attributeName, hidden: true }));
}
