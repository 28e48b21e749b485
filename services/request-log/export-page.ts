// Reads one page of an export. The cursor holds all of its state, so an export outlasts a restart of the edge.

import type { ExportedPage, LoggedRequest } from './api.ts'
import type { RequestStore } from './io/request-store.ts'
import { type FilterTerms, LineFilter } from './line-filter.ts'

export interface ExportCursor {
  readonly sinceAt: number
  readonly untilAt: number
  /** Batches with later lines were stored after the export began. */
  readonly endAt: number
  /** The last batch that was read. */
  readonly lastAt: number
  readonly id: number
}

/** Stored text that one page reads, whether or not it matches. */
const pageCharacters = 256 * 1024

const cursorText = ({ sinceAt, untilAt, endAt, lastAt, id }: ExportCursor): string =>
  [sinceAt, untilAt, endAt, lastAt, id].map(number => Math.max(0, Math.floor(number))).join('-')

/** The route has checked the text. */
export function parseCursor(text: string): ExportCursor {
  const [sinceAt = 0, untilAt = 0, endAt = 0, lastAt = 0, id = 0] = text.split('-').map(Number)
  return { sinceAt, untilAt, endAt, lastAt, id }
}

/** Fault edge/failed. */
export async function readExportPage(
  store: Pick<RequestStore, 'batches' | 'lostUntil'>,
  tenure: string,
  terms: Omit<FilterTerms, 'sinceAt' | 'untilAt'>,
  cursor: ExportCursor,
): Promise<ExportedPage> {
  const filter = new LineFilter({ ...terms, sinceAt: cursor.sinceAt, untilAt: cursor.untilAt })
  const requests: LoggedRequest[] = []
  let characters = 0
  let next: string | undefined
  for await (const { lastAt, id, text } of store.batches(tenure, cursor)) {
    if (lastAt > cursor.endAt) break
    requests.push(...filter.select(text))
    characters += text.length
    if (characters < pageCharacters) continue
    next = cursorText({ ...cursor, lastAt, id })
    break
  }
  requests.sort((a, b) => a.at - b.at)
  const beginsAt = await store.lostUntil(tenure)
  const hasGap = beginsAt > (requests[0]?.at ?? beginsAt) || (cursor.id > 0 && beginsAt > cursor.lastAt)
  const start = beginsAt > cursor.sinceAt ? { beginsAt } : undefined
  return { isOn: true, requests, isSampled: filter.isSampled, hasGap, ...start, next }
}
