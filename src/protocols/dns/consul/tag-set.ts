/** Below this length a string is the smaller form. */
const maxHeapLength = 512;

/**
 * The tags of an instance, lowercased and packed into one text. A long text is kept outside V8's heap: version 0.2.0 stored any amount of tags, and a member
 * must start with such data.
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
