// Resolves the damage in a data folder that no other edge can repair: from a backup, or by giving the data up.
// Only damaged data is taken from the backup. All other data keeps its present state.

import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { readMarks, removeMark, salvagePart } from '../../../base/io/damage-marks.ts'
import { keepAside } from '../../../base/io/damaged-files.ts'
import { isEnvironmental } from '../../../base/io/database.ts'
import { isSystemError, unlessMissing, unwritten, writeWhole } from '../../../base/io/file.ts'
import { removeFromInventory } from '../../../base/io/file-inventory.ts'
import { lockFolder, lockOwner } from '../../../base/io/folder-lock.ts'
import { readIdentity } from '../../../overlay/io/identity.ts'
import { chainFile, lostBlocks } from '../../chain/io/damaged-chain.ts'
import { restoreMarkIn, writeRestoreMark } from '../../chain/restore-mark.ts'
import { openLogTables, readStores } from '../../key-value/io/log-tables.ts'
import { copyStores } from '../../key-value/io/salvage-logs.ts'
import { copyValues } from '../../key-value/io/salvage-values.ts'
import { openValueTable } from '../../key-value/io/value-table.ts'
import { isInPart, isLastingSpace, valuesFile } from '../../key-value/lost-values.ts'
import { storesFile } from '../../key-value/store-log.ts'
import { blocksFolder } from '../damaged-blocks.ts'
import { readArchive } from './archive.ts'
import { findDeleted } from './deleted-files.ts'
import { type FoundDamage, findDamage, unlimited } from './find-damage.ts'
import { openScratchFolder } from './scratch-folder.ts'

export interface Repair {
  readonly resolved: readonly FoundDamage[]
  readonly remaining: readonly (FoundDamage & { readonly why: string })[]
}

export const hasLostChain = (all: readonly FoundDamage[]): boolean =>
  all.some(({ file, part }) => file === chainFile && part === lostBlocks)

/** Returns why neither a backup's file nor consent can resolve the damage. */
function obstacleOf({ file, part }: FoundDamage, all: readonly FoundDamage[]): string | undefined {
  if (part === salvagePart)
    return 'the edge has not finished copying it: let the edge run, with free disk space'
  if (file === chainFile)
    return hasLostChain(all) ? undefined : 'the edge may repair it without a loss: restart the edge'
  if (!file.startsWith('chain/')) return undefined
  return 'all other data depends on the chain: move the data folder away, and run `inxt edge restore`'
}

/** `resolve` returns a reason if it cannot. */
async function resolveEach(
  all: readonly FoundDamage[],
  resolve: (damage: FoundDamage) => Promise<string | undefined>,
): Promise<Repair> {
  const resolved: FoundDamage[] = []
  const remaining: Repair['remaining'][number][] = []
  for (const damage of all) {
    const why = obstacleOf(damage, all) ?? (await resolve(damage))
    if (why === undefined) resolved.push(damage)
    else remaining.push({ ...damage, why })
  }
  return { resolved, remaining }
}

/** Returns whether there was a mark. */
function unmark(data: string, { file, part }: FoundDamage): boolean {
  const marks = [...readMarks(data)].filter(([, one]) => one.file === file && one.part === part)
  for (const [name] of marks) removeMark(data, name)
  return marks.length > 0
}

/** Works while the edge runs, which continues without the data within seconds. Fault state/unwritten. */
export async function acceptLoss(data: string, accepted: readonly FoundDamage[]): Promise<Repair> {
  // The edge must see the loss of tenures.json, or it would guess the owners as for the data of an early release.
  const deleted = (await findDeleted(data)).filter(file => file !== 'tenures.json')
  return resolveEach(accepted, async damage => {
    if (damage.file === chainFile) return 'all other data depends on the chain: use --from'
    const isDeleted = deleted.includes(damage.file)
    if (isDeleted) removeFromInventory(data, damage.file)
    if (unmark(data, damage) || isDeleted) return undefined
    return 'the edge has not set it aside: start the edge, or use --from if it does not start'
  })
}

/** `confirm` gets the date of the backup, and may throw. Faults: state/*, store/full, input/invalid. */
export async function repairFromBackup(
  data: string,
  archive: string,
  confirm: (createdAt: string) => Promise<void>,
): Promise<Repair> {
  if ((await lockOwner(data)) !== undefined)
    throw new Fault('state/locked', `the edge of ${data} is running`, {
      hint: 'Stop it for the repair, for example with `sudo systemctl stop inxt-edge`.',
    })
  const all = await findDamage(data)
  const files = new Set(['identity.pem', ...all.map(({ file }) => file)])
  // An earlier index or list may name blocks that have been deleted since.
  const needsBlocks = [blocksFolder, chainFile, storesFile, 'statements/versions.json'].some(file =>
    files.has(file),
  )
  using scratch = await openScratchFolder()
  const { createdAt } = await readArchive(archive, scratch.path, async (name, bytes) => {
    const file = name.startsWith('data/') ? name.slice('data/'.length) : ''
    const isBlock = needsBlocks && file.startsWith(`${blocksFolder}/`) && !existsSync(join(data, file))
    if (!isBlock && !files.has(file) && !file.startsWith('damage/')) return false
    await scratch.requireRoom(bytes)
    return true
  })
  const saved = join(scratch.path, 'data')
  const [own, theirs] = await Promise.all(
    [data, saved].map(folder => readIdentity(join(folder, 'identity.pem')).catch(withoutFault)),
  )
  if (own !== undefined && own.id !== theirs?.id)
    throw new Fault('input/invalid', `${archive} is the backup of another edge`, {
      hint: 'Specify a backup of this server.',
    })
  const savedDamage = await findDamage(saved, { isCopy: true })
  await confirm(createdAt)
  try {
    await using stack = new AsyncDisposableStack()
    stack.use(await actAsOwner(data, scratch.path))
    stack.defer(await lockFolder(data))
    const blocks = await copyBlocks(saved, data)
    return await resolveEach(all, async damage => {
      const { file, part } = damage
      const overlaps = (other: string): boolean =>
        part === '' || file === valuesFile || ['', salvagePart, part].includes(other)
      if (savedDamage.some(one => one.file === file && overlaps(one.part)))
        return 'it is damaged in this backup too: try an earlier one'
      const isTaken =
        file === blocksFolder ? blocks > 0 : await take(join(saved, file), join(data, file), damage)
      if (!isTaken) return 'this backup does not contain it'
      if (file === chainFile) await forgetLaterBlocks(data)
      // The edge clears the damage marks of blocks itself, once their sites are complete.
      if (file !== blocksFolder) unmark(data, damage)
      return undefined
    })
  } catch (error) {
    throw !isFault(error) && (isSystemError(error) || isEnvironmental(error)) ? unwritten(data, error) : error
  }
}

/** Sets aside what was computed from blocks that the backup lacks. */
async function forgetLaterBlocks(data: string): Promise<void> {
  for (const file of ['chain/state.sqlite', 'registry.bin', 'changes.bin', 'access-rules.json'])
    keepAside(join(data, file), true)
  if (!existsSync(restoreMarkIn(data))) await writeRestoreMark(data, undefined)
}

/** New files must belong to the edge's user, and root must not follow the links of that user. */
async function actAsOwner(data: string, scratch: string): Promise<Disposable | undefined> {
  const { uid, gid } = await fs.stat(data)
  if (process.geteuid?.() !== 0 || uid === 0) return undefined
  for (const name of [...(await fs.readdir(scratch, { recursive: true })), ''])
    await fs.lchown(join(scratch, name), uid, gid)
  const group = process.getegid!()
  process.setegid!(gid)
  process.seteuid!(uid)
  return {
    [Symbol.dispose]() {
      process.seteuid!(0)
      process.setegid!(group)
    },
  }
}

async function copyBlocks(saved: string, data: string): Promise<number> {
  let count = 0
  for (const shard of (await fs.readdir(join(saved, blocksFolder)).catch(unlessMissing)) ?? [])
    for (const name of await fs.readdir(join(saved, blocksFolder, shard))) {
      const file = join(blocksFolder, shard, name)
      await writeWhole(join(data, file), await fs.readFile(join(saved, file)))
      count++
    }
  return count
}

/** Returns false if the backup lacks the data. */
async function take(from: string, to: string, { file, part }: FoundDamage): Promise<boolean> {
  if (!existsSync(from)) return false
  if (file === storesFile) return takeStores(from, to, part)
  if (file === valuesFile) {
    using saved = await openValueTable({ path: from, ...unlimited })
    using own = await openValueTable({ path: to, ...unlimited })
    return (await copyValues(saved, own, space => isLastingSpace(space) && isInPart(part, space))).size === 0
  }
  const bytes = await fs.readFile(from)
  keepAside(to, true, true)
  await writeWhole(to, bytes, { file: 0o600 })
  return true
}

async function takeStores(from: string, to: string, part: string): Promise<boolean> {
  using saved = await openLogTables({ path: from, ...unlimited })
  using own = await openLogTables({ path: to, ...unlimited })
  const intact = new Set(readStores(own).stores.flatMap(({ space, state }) => (state?.isVoter ? space : [])))
  const wanted = readStores(saved).stores.filter(
    ({ space, state }) => !intact.has(space) && (part === '' || (space === part && state?.isVoter)),
  )
  const lost = wanted.length === 0 ? [] : await copyStores(saved, own, wanted)
  own.exec('PRAGMA wal_checkpoint(TRUNCATE)')
  return lost.length === 0 && (part === '' || intact.has(part) || wanted.length > 0)
}
