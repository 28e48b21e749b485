// Compares a version with the live one, and takes the findings to the gate.

import type { CID } from 'multiformats/cid'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { withoutFault } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import { isEncrypted } from '../encryption/keep-encrypted.ts'
import { compareVersions } from '../publish/compare-versions.ts'
import { versionFiles } from '../smoke-test/version-files.ts'
import { allowedPatterns } from './exceptions.ts'
import type { Flaw } from './flaw.ts'
import { type Finding, type GateOptions, passGate, withoutAllowed } from './gate.ts'
import { IncrementalQuestion } from './leftover-files.ts'
import { type LiveSite, liveContenthash, liveHistoryOf } from './live-site.ts'
import { findMissingIgnored } from './missing-ignored.ts'
import { type CommitOptions, commitOf, findOlderCommit, type NextCommit } from './older-commit.ts'
import { wasPublishedHere } from './published-here.ts'
import { findRolledBack } from './rolled-back.ts'
import { hasStartPage } from './start-page.ts'

interface Version {
  readonly root: CID
  readonly get: GetBlock
  readonly flaws?: readonly Flaw[] | undefined
}

const lookupsAtOnce = 16

/** Call it before any block is sent. `isLive` is false for a preview. Faults: those of `passGate`. */
export async function checkFiles(
  site: LiveSite,
  next: Version,
  isLive: boolean,
  options: CommitOptions,
): Promise<void> {
  const findings = await compareFiles(site, next, isLive, options)
  if (isLive) findings.push(...(await compareIgnored(site, next, options)))
  const lost = findings.flatMap(finding => ('isLoss' in finding && finding.paths) || [])
  if (lost.length > 0) throw new IncrementalQuestion(lost)
  await passGate(findings, options)
}

/** May run during the upload, because an older commit discloses nothing. Faults: publish/*, chain/*. */
export async function inspectCommit(
  site: LiveSite,
  next: NextCommit,
  { repository }: CommitOptions,
): Promise<Finding[]> {
  let notes: ReturnType<LiveSite['notes']> | undefined
  const history = { ...liveHistoryOf(site), notes: () => (notes ??= site.notes()) }
  const findings = await Promise.all([
    findOlderCommit(history, next, repository),
    findRolledBack(history, next, repository),
  ])
  return findings.flat()
}

/** Returns the version's commit. Its folder was inspected before the upload. Faults: publish/stopped, chain/*. */
export async function checkPromotion(
  site: LiveSite,
  next: Version,
  options: CommitOptions,
): Promise<string | undefined> {
  const root = formatCid(next.root)
  const notes = await site.notes()
  const commit = commitOf(notes, root)
  const previewedAt = notes.find(({ isPreview, versions }) => isPreview && versions[0]?.root === root)?.at
  const findings = await Promise.all([
    compareFiles(site, next, true, options),
    compareIgnored(site, next, options),
    inspectCommit({ ...site, notes: async () => notes }, { root, commit, previewedAt }, options),
  ])
  await passGate(findings.flat(), options)
  return commit
}

async function compareFiles(
  site: LiveSite,
  next: Version,
  isLive: boolean,
  { allow = [] }: GateOptions,
): Promise<Finding[]> {
  const host = `${site.name}.${site.chain.addresses.suffix}`
  const answers = (files: VersionFiles) => hasStartPage(files, host).catch(withoutFault)
  const lacksStartPage = isLive && (await answers(versionFiles(next.get, next.root))) === false
  const flaws = (next.flaws ?? []).flatMap(flaw => withoutAllowed(flaw, allow) ?? [])
  if (flaws.length === 0 && !lacksStartPage) return []
  const root = await liveRootOf(site)
  if (root === undefined) return flaws
  // An encrypted site hides its paths, so nobody can tell whether a flaw is new.
  if ((await isEncrypted(next.root, next.get)) && (await isEncrypted(root, site.get)))
    return flaws.map(flaw => ({ ...flaw, isWarning: !flaw.isCertain }))
  const live = versionFiles(site.get, root)
  const findings = (await Promise.all(flaws.map(flaw => splitByLive(flaw, live)))).flat()
  if (lacksStartPage && (await answers(live)))
    findings.push({
      check: 'no-start-page',
      what: 'The version has no start page, but the live one has',
      advice: 'Check that the build is complete, and that the folder has an index.html.',
    })
  return findings
}

/** A live version that cannot be read must not keep its repair from going live. */
async function compareIgnored(
  site: LiveSite,
  next: Version,
  { allow = [], repository }: CommitOptions,
): Promise<Finding[]> {
  const patterns = allowedPatterns(allow, 'ignored-files')
  const root = patterns.length > 0 ? await liveRootOf(site) : undefined
  // An encrypted version hides its paths.
  if (root === undefined || (await isEncrypted(next.root, next.get))) return []
  const changes = await compareVersions({ root, get: site.get }, next).catch(withoutFault)
  return findMissingIgnored(changes ?? [], patterns, async () => {
    // Each job has a new clone, so its token stands for it.
    const by = await liveHistoryOf(site).publisher()
    if (by?.isKey && by.isOwn) return true
    const live = { root: formatCid(root), commit: commitOf(await site.notes(), formatCid(root)) }
    return repository !== undefined && wasPublishedHere(repository, site.name, live)
  })
}

async function liveRootOf({ edges, name, rights }: LiveSite): Promise<CID | undefined> {
  const { liveVersion } = await import('../publish/live-version.ts')
  const root = await liveVersion(edges, name, liveContenthash(rights)).catch(withoutFault)
  return root === undefined ? undefined : parseCid(root)
}

/** Turns the part of a flaw that is live already into a warning. What cannot be read counts as new. */
async function splitByLive(flaw: Flaw, live: VersionFiles): Promise<Finding[]> {
  const isLive = (path: string) => flaw.isIn(live, path).catch(withoutFault)
  const advice = `The same is true of the live version. ${flaw.advice}`
  const warning = { ...flaw, advice, isWarning: true }
  const { paths } = flaw
  if (paths === undefined) return [(await isLive('')) ? warning : flaw]
  const areLive = await mapConcurrently(paths, lookupsAtOnce, isLive)
  if (flaw.isLoss) return [{ ...flaw, paths: paths.filter((_, i) => areLive[i] !== false) }]
  return [
    { ...warning, paths: paths.filter((_, i) => areLive[i]) },
    { ...flaw, paths: paths.filter((_, i) => !areLive[i]) },
  ]
}
