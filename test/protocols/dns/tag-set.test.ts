import { expect, test } from 'vitest';
import { TagSet } from '../../../src/protocols/dns/consul/tag-set.js';

test.each([0, 1_000])('a set with %i more tags matches whole tags only', (count) => {
  const tags = new TagSet(['Blue', 'a\nb', 'grün', ...Array.from({ length: count }, (_, i) => `tag${i}`)]);
  expect(['blue', 'a\nb', 'grün'].filter((tag) => !tags.has(tag))).toEqual([]);
  expect(['blu', 'a', 'b', '', 'blue"\n"a\nb'].filter((tag) => tags.has(tag))).toEqual([]);
});
