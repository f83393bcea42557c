import type { KeyValue } from '../../wire/http/keys.js';
import type { Output } from '../../wire/http/routes.js';
import { hrefWith } from '../frame/router.js';
import { bytesOf, hexOf, readable, readableValue } from '../text/bytes.js';
import { duration } from '../text/times.js';
import { compare, number } from '../text/words.js';
import { Icon } from '../ui/icon.js';
import type { Column } from '../ui/table-head.js';
import { keyQuery } from './key-query.js';

/** A key, or a folder whose `key` is its prefix. */
export type KeyRow = (KeyValue & { readonly folder?: undefined }) | FolderRow;
type FolderRow = Partial<KeyValue> & Pick<KeyValue, 'key'> & { readonly folder: string };

/** Returns a page's keys and folders in the store's order, which continues on the next page. */
export function rowsOf({ keys, folders = [] }: Output<'GET /keys'>): KeyRow[] {
  if (folders.length === 0) return keys;
  return [...keys, ...folders.map((folder) => ({ folder, key: { text: folder } }))]
    .map((row) => ({ row, order: hexOf(bytesOf(row.key).subarray(0, 2_048)) }))
    .sort((a, b) => compare(a.order, b.order))
    .map(({ row }) => row);
}

export function folderHref(prefix: string): string {
  return hrefWith({ prefix, key: undefined, hex: undefined });
}

/** Returns the folders that lead to a prefix, each with its own name and its full path. */
export function foldersIn(prefix: string): { name: string; path: string }[] {
  return [...prefix.matchAll(/(?:^.)?[^/]*\//gsy)].map(({ 0: name, index }) => ({
    name,
    path: prefix.slice(0, index) + name,
  }));
}

/** @param base The open folder, which is left out of the names. */
export function columnsBelow(base: string): Column<KeyRow>[] {
  const nameOf = ({ key }: KeyRow) =>
    readable('text' in key && key.text.length > base.length ? { text: key.text.slice(base.length) } : key);
  return [
    {
      title: 'Key',
      names: true,
      cellClass: 'mono',
      cell: (row) =>
        row.folder === undefined ? (
          <a href={hrefWith(keyQuery(row.key))}>{nameOf(row)}</a>
        ) : (
          <a class="folder" href={folderHref(row.folder)}>
            <Icon name="folder" />
            {nameOf(row)}
          </a>
        ),
    },
    {
      title: 'Value',
      class: 'opt',
      cellClass: 'mono quiet',
      width: '26%',
      cell: ({ value }) => value && readableValue(value),
    },
    { title: 'Version', class: 'num opt', width: '90px', cell: ({ version }) => version && number(version) },
    {
      title: 'Lease',
      class: 'num',
      cellClass: 'quiet',
      width: '112px',
      cell: ({ lease }) => lease && (lease.neverExpires ? 'no expiry' : duration(lease.ttlMs)),
    },
  ];
}
