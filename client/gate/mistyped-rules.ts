// Finds lines of rule files and of .inxtignore that are valid, but cannot do what their writer meant.

import createIgnoreList from 'ignore'
import { fileText } from '../../base/bytes.ts'
import { meantPatterns } from '../../content/ignore-mistake.ts'
import type { MistypedPattern } from '../../content/io/excluded-files.ts'
import { checkedFiles, findingText, type Mistake, seriousMistakes } from '../../edge/sites/file-mistakes.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import { isCountryCode } from '../../edge/sites/proxy-file.ts'
import { linesOf } from '../../edge/sites/redirects.ts'
import { priceNames } from '../../registry-contract/payments/prices.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'
import { type Flaw, hasFile } from './flaw.ts'

const finding = { check: 'mistyped-rules', advice: 'Correct the line.' } as const
const lookupsMax = 100

/** Returns a flaw for each mistake. Throws the Faults of `read`. */
export async function findMistypedRules(read: VersionFiles['read']): Promise<Flaw[]> {
  const flaws: Flaw[] = []
  for (const file of [...checkedFiles, policyFile]) {
    let inLive: Promise<ReadonlyMap<string, Mistake>> | undefined
    for (const [key, mistake] of mistakesOf(file, await read(file)))
      flaws.push({
        ...finding,
        what: findingText(file, mistake),
        isWarning: mistake.isMinor === true,
        async isIn(live) {
          // Pages that the line has left public so far are no reason to publish more.
          if (mistake.isExposing) return false
          // A publication rewrites this file, so the live one does not show its mistakes.
          if (file === optionsFile) return hasFile(live, file)
          inLive ??= live.read(file).then(bytes => mistakesOf(file, bytes))
          return (await inLive).has(key)
        },
      })
  }
  return flaws
}

/** No version has its patterns. So a mistake counts as live if the files that it fails to leave out are live. */
export function findMistypedPatterns(mistakes: readonly MistypedPattern[], paths: readonly string[]): Flaw[] {
  return mistakes.map(({ pattern, what }) => {
    const meant = createIgnoreList({ allowRelativePaths: true }).add(meantPatterns(pattern))
    const missed = paths.filter(path => meant.ignores(path)).slice(0, lookupsMax)
    const isIn = async (live: VersionFiles) =>
      missed.length > 0 && (await Promise.all(missed.map(path => hasFile(live, path)))).every(Boolean)
    return { ...finding, what, isWarning: missed.length === 0, isIn }
  })
}

/** The key of a mistake stays the same when other rules are added. JSON may have all its rules on one line. */
function mistakesOf(file: string, bytes: Uint8Array = new Uint8Array()): Map<string, Mistake> {
  const text = fileText(bytes)
  const lines = linesOf(text)
  if (file === policyFile) return new Map(policyMistakes(lines).map(one => [one.what, one]))
  const keyOf = ({ line, what }: Mistake) =>
    file.endsWith('.json') ? what.replace(/^access\[\d+\]/, '') : lines[line - 1]!.trim()
  return new Map(seriousMistakes(file, text).map(one => [keyOf(one), one]))
}

function policyMistakes(lines: readonly string[]): Mistake[] {
  return lines.flatMap((line, i) => {
    const words = line.replace(/#.*/, '').split(/\s+/)
    // Without a real country, `allow` would take the site out of DNS.
    const isMinor = words.includes('prefer') || words.some(isCountryCode)
    return words.flatMap(word => wordMistake(word) ?? []).map(what => ({ line: i + 1, what, isMinor }))
  })
}

function wordMistake(word: string): string | undefined {
  if (/^[A-Z]{2}$/.test(word) && !isCountryCode(word)) return `${word} is not a country code such as DE or GB`
  const price = /^([a-z-]+)=/.exec(word)?.[1]
  if (price === undefined || priceNames.some(name => name === price)) return undefined
  return `there is no price ${price}: use ${priceNames.join(', ')}`
}
