/** Generates env layers, and computes their values without regard to the order of lines. */
import fc from 'fast-check';

interface Line {
  readonly key: string;
  readonly literal: string;
  readonly uses: readonly string[];
  readonly isExported: boolean;
}

export interface EnvLayer {
  readonly lines: readonly Line[];
  readonly text: string;
}

const index = fc.nat(7);
const draw = fc.record({ at: index, uses: fc.array(index, { maxLength: 3 }), isExported: fc.boolean() });

/** A line uses only variables that are already defined. Vn uses no higher number than n, so only itself in a cycle. */
export const envLayers = fc
  .array(fc.uniqueArray(draw, { selector: ({ at }) => at, maxLength: 8 }), { minLength: 2, maxLength: 4 })
  .map((layers): EnvLayer[] => {
    const defined = new Set<number>();
    return layers.map((draws, layer) => {
      const lines = draws.map(({ at, uses, isExported }) => {
        const known = uses.filter((each) => each <= at && defined.has(each)).map((each) => `V${each}`);
        defined.add(at);
        return { key: `V${at}`, literal: `v${at}.${layer}`, uses: known, isExported };
      });
      return { lines, text: lines.map(textOf).join('') };
    });
  });

function textOf({ key, literal, uses, isExported }: Line): string {
  return `${isExported ? 'export ' : ''}${key}="${[literal, ...uses.map((name) => `\${${name}}`)].join(' ')}"\n`;
}

/** A reference means the topmost definition, but in a variable's own line it means the one below. */
export function expectedValues(layers: readonly EnvLayer[]) {
  const lines = layers.flatMap((layer) => layer.lines);
  const evaluate = (key: string, end = lines.length): string => {
    const at = lines.findLastIndex((line, i) => line.key === key && i < end);
    const { literal = '', uses = [] } = lines[at] ?? {};
    return [literal, ...uses.map((name) => (name === key ? evaluate(key, at) : evaluate(name)))].join(' ');
  };
  return [...new Set(lines.map(({ key }) => key))].map((key) => ({
    key,
    value: evaluate(key),
    isExported: lines.some((line) => line.key === key && line.isExported),
  }));
}
