/** Returns the events that a drill's `--events` names, by default all. Exits with 2 for an unknown name. */
export function eventNames(events: object, option: string | undefined): string[] {
  const names = option?.split(',') ?? Object.keys(events);
  const unknown = names.find((name) => !Object.hasOwn(events, name));
  if (unknown === undefined) return names;
  console.error(`unknown event "${unknown}"; choose from ${Object.keys(events).join(', ')}`);
  process.exit(2);
}
