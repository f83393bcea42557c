/** Routes HTTP requests by method and path. */

export type PathParams = Readonly<Record<string, string>>;

export type Found<Handler> =
  | { readonly kind: 'handler'; readonly handler: Handler; readonly values: PathParams }
  /** The path exists, but only for these methods. */
  | { readonly kind: 'otherMethods'; readonly methods: readonly string[] }
  | { readonly kind: 'nothing' };

type Segment = string | { readonly name: string; readonly isRest: boolean };

interface Route<Handler> {
  readonly path: string;
  readonly segments: readonly Segment[];
  readonly handlers: Map<string, Handler>;
}

const noParams: PathParams = {};

export class Routes<Handler> {
  /** Routes without path parameters, which are the majority. */
  private readonly fixed = new Map<string, Map<string, Handler>>();
  private readonly patterns: Route<Handler>[] = [];

  /**
   * @param path a literal path or a pattern: `/a/{one}` matches one segment, and a trailing `/a/{rest...}` matches one
   * or more
   */
  add(method: string, path: string, handler: Handler): void {
    if (!path.includes('{')) {
      const handlers = this.fixed.get(path) ?? new Map<string, Handler>();
      this.fixed.set(path, handlers.set(method, handler));
      return;
    }
    const segments = path.split('/').map(segmentOf);
    const known = this.patterns.find((route) => route.path === path);
    if (known) known.handlers.set(method, handler);
    else this.patterns.push({ path, segments, handlers: new Map([[method, handler]]) });
  }

  /** @param path the request path, still percent-encoded */
  find(method: string, path: string): Found<Handler> {
    const fixed = this.fixed.get(path);
    if (fixed) return choose(fixed, method, noParams);
    const requested = path.split('/');
    for (const { segments, handlers } of this.patterns) {
      const values = matchParams(segments, requested);
      if (values) return choose(handlers, method, values);
    }
    return { kind: 'nothing' };
  }
}

function choose<Handler>(handlers: ReadonlyMap<string, Handler>, method: string, values: PathParams): Found<Handler> {
  const handler = handlers.get(method);
  return handler ? { kind: 'handler', handler, values } : { kind: 'otherMethods', methods: [...handlers.keys()] };
}

function segmentOf(text: string): Segment {
  const [, name, dots] = /^\{(\w+)(\.\.\.)?\}$/.exec(text) ?? [];
  return name === undefined ? text : { name, isRest: dots !== undefined };
}

/** Returns the path parameters, or undefined if the path does not match. */
function matchParams(segments: readonly Segment[], requested: readonly string[]): PathParams | undefined {
  const values: Record<string, string> = {};
  for (let at = 0; at < segments.length; at++) {
    const segment = segments[at];
    if (typeof segment !== 'object') {
      if (requested[at] !== segment) return undefined;
      continue;
    }
    const text = segment.isRest ? requested.slice(at).join('/') : requested[at];
    const value = text?.includes('%') ? decoded(text) : text;
    if (!value) return undefined;
    values[segment.name] = value;
    if (segment.isRest) return values;
  }
  return segments.length === requested.length ? values : undefined;
}

/** Returns undefined if the percent-encoding is invalid. */
function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
