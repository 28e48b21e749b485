// The page of a folder that has no index.html: links to its entries.

import { utf8 } from '../../base/bytes.ts'
import { escapeHtml } from '../error-page.ts'
import { bytesResponse, type Field, type IngressResponse } from '../semantics/message.ts'
import { formatPath } from '../semantics/request-target.ts'
import { revalidate } from '../sites/file-cache-control.ts'

export const listedMax = 2000

const fields: readonly Field[] = [
  ['Content-Type', 'text/html; charset=utf-8'],
  ['Cache-Control', revalidate],
  ['Content-Security-Policy', "default-src 'none'"],
  ['X-Content-Type-Options', 'nosniff'],
]

/** `names` may have one more than `listedMax`, which shows that the list is incomplete. */
export function folderPage(segments: readonly string[], names: readonly string[]): IngressResponse {
  const title = escapeHtml(`/${segments.join('/')}`)
  const item = (path: string, text: string): string =>
    `<li><a href="${escapeHtml(path)}">${escapeHtml(text)}</a>`
  const lines = [
    '<!doctype html><html lang="en"><meta charset="utf-8"><meta name="color-scheme" content="light dark">',
    `<meta name="viewport" content="width=device-width"><title>${title}</title><h1>${title}</h1><ul>`,
    segments.length > 0 ? item(formatPath(segments.slice(0, -1), true), '..') : '',
    ...names.slice(0, listedMax).map(name => item(formatPath([...segments, name], false), name)),
    names.length > listedMax ? `</ul><p>The folder has more than these ${listedMax} entries.` : '</ul>',
  ]
  return bytesResponse(200, fields, utf8(lines.join('\n')))
}
