// The version that a publication replaces: which files differ, and which command brings it back.
//
// It is read while the next version is uploaded. A version that is lost, slow or very different fails no publication.

import type { CID } from 'multiformats/cid'
import { within } from '../../base/concurrency/within.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { isEncrypted } from '../encryption/keep-encrypted.ts'
import { findChangedImmutable } from '../gate/changed-immutable.ts'
import type { Finding } from '../gate/gate.ts'
import { findReturningCode } from '../gate/returning-code.ts'
import type { AsksFirst } from '../operations/question.ts'
import { keepOrigin } from '../proxy/keep-origin.ts'
import { readProtection } from '../rules/keep-protection.ts'
import { lostProtection } from '../rules/lost-protection.ts'
import { compareVersions, type FileChange, type SiteTree } from './compare-versions.ts'
import { codeFile, encryptedPath } from './internal-paths.ts'
import { cidOf, contenthashOf, type OwnedName } from './point-name.ts'
import { undoArgsOf } from './undo.ts'

/** Numbers of files. */
export interface ChangeSummary extends Readonly<Record<FileChange['change'], number>> {
  /** The first 100 changes, in the order of their paths. */
  readonly files: readonly FileChange[]
  /** The numbers without the internal files that hold functions and protected files. Absent if those are the same. */
  readonly publicFiles?: Readonly<Record<FileChange['change'], number>>
}

export interface Replacement {
  /** Differences from the version that was live. Absent if either is encrypted, or could not be read in time. */
  readonly changes?: ChangeSummary
  /** Arguments of the `inxt` command that restores what was live. Absent if nothing changed, or there is none. */
  readonly undoArgs?: readonly string[]
}

type NextTree = SiteTree & { readonly root: CID }

const filesListed = 100
const blocksMax = 1000
const bytesMax = 32 * 1024 * 1024
/** How long the comparison may outlast the publication. */
const graceMs = 1000
/** How long a publication waits for the changes of assets. */
const assetsMs = 20_000
const notCompared: Finding = {
  check: 'changed-immutable',
  what: `The live version could not be compared within ${assetsMs / 1000} s`,
  advice: 'Its immutable files were not checked, and its scripts stay for at most three publications.',
  isWarning: true,
}

export class ReplacedVersion implements Disposable {
  readonly #name: OwnedName
  readonly #next: NextTree
  readonly #getStored: GetBlock
  /** Undefined if the name has no site, or follows a source. */
  readonly #root: CID | undefined
  readonly #blocks = new Map<string, Promise<Uint8Array>>()
  readonly #comparison: Promise<FileChange[] | undefined>
  readonly #addsProtection: Promise<boolean | undefined>
  #fileChanges: Promise<FileChange[] | undefined> | undefined
  #bytes = 0
  #isEnded = false

  /** Starts the comparison. `getStored` reads from the edges, also the next version if only its root is given. */
  constructor(name: OwnedName, getStored: GetBlock, next: NextTree | CID) {
    const root = cidOf(name.contenthash)
    this.#name = name
    this.#next = 'root' in next ? next : { root: next, get: this.#get }
    this.#getStored = getStored
    this.#root = root === undefined ? undefined : parseCid(root)
    this.#addsProtection = this.#compareProtection().catch(withoutFault)
    this.#comparison = this.#compareFiles().catch(withoutFault)
    // A bug is thrown where they are awaited, which a failed upload prevents.
    void Promise.allSettled([this.#addsProtection, this.#comparison])
  }

  /** Returns the changes that matter before going live. Those of pages may be missing, and all may be unknown. */
  async inspect(
    notes: () => Promise<readonly VersionNote[]> = async () => [],
  ): Promise<{ changes: FileChange[] | undefined; findings: Finding[] }> {
    const live = { root: this.#root, get: this.#get }
    const comparing = this.#comparison.then(all => all ?? this.#compareFiles(true).catch(withoutFault))
    const searching = comparing.then(all =>
      findReturningCode(all, this.#next, this.#get, notes).catch(withoutFault),
    )
    const outcome = await within(realClock, assetsMs, Promise.all([comparing, searching]))
    if (outcome === undefined) return { changes: undefined, findings: [notCompared] }
    const [changes, returning] = outcome
    return { changes, findings: await findChangedImmutable(changes, live, returning) }
  }

  /** Returns every change, or undefined if they are unknown. Call it when the publication is otherwise complete. */
  fileChanges(): Promise<FileChange[] | undefined> {
    return (this.#fileChanges ??= within(realClock, graceMs, this.#comparison))
  }

  /** Returns the warning to give when the next version is live. Fault input/declined. */
  async keepOrigin(caller: AsksFirst): Promise<string | undefined> {
    if (this.#root === undefined || this.#isSame) return undefined
    return keepOrigin(caller, this.#name.label, { root: this.#root, get: this.#get }, this.#next)
  }

  async describe(): Promise<Replacement> {
    const [changes, undoArgs] = await Promise.all([this.fileChanges(), this.#undoArgs()])
    return { ...(changes && { changes: summarizeChanges(changes) }), ...(undoArgs && { undoArgs }) }
  }

  [Symbol.dispose](): void {
    this.#isEnded = true
  }

  get #isSame(): boolean {
    return this.#name.contenthash === contenthashOf(this.#next.root)
  }

  readonly #get: GetBlock = async cid => {
    const known = this.#blocks.get(formatCid(cid))
    if (known !== undefined) return known
    const reading = this.#getStored(cid)
    this.#blocks.set(formatCid(cid), reading)
    const block = await reading
    this.#bytes += block.length
    return block
  }

  readonly #getWithinLimits: GetBlock = async cid => {
    if (this.#isEnded || this.#blocks.size >= blocksMax || this.#bytes >= bytesMax)
      throw new Fault('bytes/too-large', 'the versions differ in too many folders')
    return this.#get(cid)
  }

  async #compareFiles(skipsPages = false): Promise<FileChange[] | undefined> {
    const root = this.#root
    const next = this.#next
    if (this.#isSame) return []
    if (root === undefined && this.#name.contenthash !== '0x') return undefined
    // The files of an encrypted version are not those of its author.
    if (await isEncrypted(next.root, next.get)) return undefined
    if (root !== undefined && (await isEncrypted(root, this.#get))) return undefined
    if (skipsPages) return compareVersions({ root, get: this.#get }, next, { skipsPages })
    const isStored = next.get === this.#get
    return compareVersions(
      { root, get: this.#getWithinLimits },
      isStored ? { ...next, get: this.#getWithinLimits } : next,
    )
  }

  async #compareProtection(): Promise<boolean> {
    if (this.#root === undefined || this.#isSame) return false
    const [before, after] = await Promise.all([
      readProtection(this.#get, this.#root),
      readProtection(this.#next.get, this.#next.root),
    ])
    return lostProtection(after, before).length > 0
  }

  async #undoArgs(): Promise<string[] | undefined> {
    const { label, contenthash, mayBecomeEncrypted } = this.#name
    const args = undoArgsOf(label, contenthash, contenthashOf(this.#next.root))
    if (args === undefined || args[0] === 'unpublish') return args
    if (mayBecomeEncrypted) args.push('--make-public')
    if (await within(realClock, graceMs, this.#addsProtection)) args.push('--weaken-protection')
    return args
  }
}

export function summarizeChanges(changes: readonly FileChange[], listedMax = filesListed): ChangeSummary {
  const summary = { ...countChanges(changes), files: changes.slice(0, listedMax) }
  const plain = changes.filter(({ path }) => !encryptedPath.test(path))
  if (plain.length === changes.length) return summary
  return { ...summary, publicFiles: countChanges(plain.filter(({ path }) => path !== codeFile)) }
}

function countChanges(changes: readonly FileChange[]) {
  const counts = { added: 0, changed: 0, removed: 0 }
  for (const { change } of changes) counts[change]++
  return counts
}
