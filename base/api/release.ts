// The one check of a peer's release. An edge tells it in its status, which commands and edges read first
// (docs/design/operation.md).

import parse from 'semver/functions/parse.js'
import * as v from 'valibot'
import { Fault } from '../fault.ts'

/** The previous release. No older one can share a network with this release, or run on its data. */
export const oldestPeerRelease = '0.10.0'

/** Compares a version, or the output of `inxt --version`, with `oldestPeerRelease`. Negative if it is older. */
export function compareWithOldest(version: string): number {
  return parse(version.split(' ')[0])?.compare(oldestPeerRelease) ?? -1
}

export class TooOldFault extends Fault {}

const announced = v.pipe(v.string(), v.parseJson(), v.object({ version: v.string() }))

/** Takes the text of a status, because that of an old edge may not fit the schema. Throws a TooOldFault. */
export function requireRelease(edge: string, status: string): void {
  const { success, output } = v.safeParse(announced, status)
  if (!success || compareWithOldest(output.version) >= 0) return
  const release = parse(output.version) ?? 'of an unknown version'
  throw new TooOldFault('edge/failed', `${edge} runs inxt ${release}, which is too old for this release`, {
    hint: `Upgrade all edges to release ${oldestPeerRelease} first, one release at a time.`,
  })
}
