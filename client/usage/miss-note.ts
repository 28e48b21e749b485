// Names the commonest reason why the requests of a site went to its origin.

import { counted } from '../../base/text/counted.ts'
import type { MissReason } from '../../edge/cache/miss-reason.ts'

const forUsers = 'If the responses are the same for everybody, let the origin add `public` to Cache-Control'

const explanations: Readonly<Record<MissReason, (name: string | undefined) => string>> = {
  private: () => 'the origin marks the response as private or no-store.',
  'sets-cookie': () => 'the response sets a cookie.',
  bypass: () => 'a rule makes the request bypass the cache.',
  status: () => 'the origin answers with a redirect or an error that has no lifetime.',
  'no-lifetime': () => 'the origin states no lifetime. Let it send Cache-Control, or add a cache rule.',
  cookie: name =>
    `the request has a cookie${name ? `, most often ${name}` : ''}. ${forUsers}, or add a rule with ignoreCookies.`,
  header: name =>
    `the request has a header that may name a user${name ? `, most often ${name}` : ''}. ${forUsers}.`,
  'not-yet': () => 'the edge had no fresh copy yet, or the visitor reloaded.',
}

/** `misses` has the number of requests for each result of `missReasonOf`. */
export function missNotes(misses: ReadonlyMap<string, number>): string[] {
  const rows = [...misses]
    .map(([key, count]) => ({ words: key.split(' '), count }))
    .sort((a, b) => b.count - a.count)
  const sumOf = (some: typeof rows): number => some.reduce((sum, { count }) => sum + count, 0)
  const [commonest] = [...Map.groupBy(rows, ({ words }) => words[0]!)]
    .filter(([reason]) => Object.hasOwn(explanations, reason))
    .sort(([, a], [, b]) => sumOf(b) - sumOf(a))
  if (commonest === undefined) return []
  const [reason, own] = commonest
  const why = explanations[reason as MissReason](own[0]!.words[1])
  return [
    `The commonest reason for cache misses (${sumOf(own)} of ${counted(sumOf(rows), 'request')}): ${why}`,
  ]
}
