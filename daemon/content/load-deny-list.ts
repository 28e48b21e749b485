// Reads the operator's deny lists from files and URLs, and reads them again when one of them changes.
//
// If a list cannot be read later, the previous rules stay in force. The copy of a downloaded list is kept in the data
// folder, so that its rules hold from the first request after a restart. The edge's own list has a copy too, which
// applies if that file is deleted.

import { existsSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { isUrl, type ListDownloads, openListDownloads } from '../../base/io/download-lists.ts'
import { readTextFile, writeWhole } from '../../base/io/file.ts'
import { isLost } from '../../base/io/file-inventory.ts'
import { watchFiles } from '../../base/io/file-watcher.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { appliedDenyFile, DenyList, ownDenyFile } from '../../content/deny/deny-list.ts'
import type { EdgeContext } from '../edge-context.ts'

const bytesMax = 64 * 1024 * 1024
const renewMs = 600_000

/** Messages call the file `name`. Invalid lines go to `list.errors`. Faults: config/unreadable, config/invalid. */
export async function addDenyFile(list: DenyList, file: string, name: string): Promise<void> {
  const rules = list.size
  const errors = list.errors.length
  await runInSlices(list.add(await readTextFile(file, bytesMax), name))
  if (list.size === rules && list.errors.length > errors)
    throw new Fault('config/invalid', `${name} has no valid rule\n${list.errors[errors]}`)
}

/** Calls `apply` with the first list before it resolves. Faults: config/unreadable, config/invalid. */
export async function loadDenyList(
  {
    settings,
    folder,
    log,
    stack,
    onReload,
  }: Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack' | 'onReload'>,
  apply: (list: DenyList) => Promise<void>,
): Promise<void> {
  const copies = join(folder, 'deny-lists')
  const own = join(folder, ownDenyFile)
  const applied = join(folder, appliedDenyFile)
  const serialise = createKeyedMutex()
  let downloads: ListDownloads | undefined
  let sources: readonly string[] | undefined
  let hasOwn = existsSync(own)
  let isOwnLost = false
  let watcher: Disposable | undefined
  stack.defer(() => {
    downloads?.[Symbol.dispose]()
    watcher?.[Symbol.dispose]()
  })

  /** Lists the file only once it exists, because a missing file slows the watcher down. */
  const ownFiles = (): string[] => {
    if (!hasOwn && existsSync(own)) {
      hasOwn = true
      reload()
    }
    if (isOwnLost && !isLost(folder, ownDenyFile)) {
      isOwnLost = false
      reload()
    }
    return hasOwn ? [own] : []
  }
  const updateCopy = async (): Promise<void> => {
    if (existsSync(own)) await writeWhole(applied, await readTextFile(own, bytesMax))
    else if (!isLost(folder, ownDenyFile)) await rm(applied, { force: true }).catch(() => {})
  }
  const load = async (): Promise<void> => {
    const wanted = settings['content.denyLists'].split(',').filter(Boolean)
    if (wanted.join() !== sources?.join()) {
      if (wanted.some(isUrl)) await mkdir(copies, { recursive: true })
      const opened = await openListDownloads(wanted, copies, log, { renewedEveryMs: renewMs, bytesMax })
      downloads?.[Symbol.dispose]()
      downloads = opened
      sources = wanted
      // The watcher must know the files before they are read and before the first download ends.
      watcher?.[Symbol.dispose]()
      watcher = await watchFiles(() => wanted.map(opened.fileOf).concat(ownFiles()), reload, log)
    }
    const list = new DenyList()
    isOwnLost = isLost(folder, ownDenyFile)
    const all = wanted.concat([isOwnLost ? applied : own].filter(existsSync))
    for (const source of all) {
      // The rest of a URL may contain a key.
      const name = isUrl(source) ? `the list from ${URL.parse(source)?.host}` : source
      await addDenyFile(list, downloads!.fileOf(source), name)
    }
    for (const what of list.errors) log.error({ what }, 'a line of a deny list is invalid and has no effect')
    // The rules must also apply on a full disk.
    await updateCopy().catch(withoutFault)
    await apply(list)
    if (all.length > 0) log.info({ rules: list.size }, 'the deny list is in effect')
  }
  const reload = (): void => {
    serialise('', load).catch(error =>
      log.error({ what: String(error) }, 'the deny list cannot be loaded; the previous rules stay in effect'),
    )
  }
  await serialise('', load)
  onReload(reload)
}
