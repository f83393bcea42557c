/** Up to this length, a string takes less memory than a Buffer. */
const maxHeapLength = 512;

/**
 * An instance's tags, lowercased and packed into one string. Long values are kept outside the V8 heap, because version
 * 0.2.0 stored unlimited tags and a member must still start with such data.
 */
export class TagSet {
  private readonly packed: string | Buffer;

  constructor(tags: readonly string[]) {
    const text = pack(tags.map((tag) => tag.toLowerCase()));
    this.packed = text.length > maxHeapLength ? Buffer.from(text) : text;
  }

  has(lowercaseTag: string): boolean {
    return this.packed.includes(pack([lowercaseTag]));
  }
}

/** JSON escapes line breaks, so no tag can contain the separator. */
function pack(tags: readonly string[]): string {
  return ['', ...tags.map((tag) => JSON.stringify(tag)), ''].join('\n');
}
