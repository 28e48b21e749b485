// Reads the operator's deny lists from files and URLs, and reads them again when one of them changes.
//
// Each list has a copy in the data folder, which applies while the list is unusable, also after a restart. Without a
// copy, a start fails and a reload keeps the previous rules, because nothing may be unblocked by accident.

import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { isUrl, type ListDownloads, openListDownloads } from '../../../base/io/download-lists.ts'
import { readTextFile, writeWhole } from '../../../base/io/file.ts'
import { isLost } from '../../../base/io/file-inventory.ts'
import { watchFiles } from '../../../base/io/file-watcher.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { appliedDenyFile, DenyList, ownDenyFile } from '../../../content/deny/deny-list.ts'
import type { EdgeContext } from '../../edge-context.ts'

const bytesMax = 64 * 1024 * 1024
const renewMs = 600_000

/** Returns the text. Invalid lines go to `list.errors`, under `name`. Faults: config/unreadable, config/invalid. */
export async function addDenyFile(list: DenyList, file: string, name: string): Promise<string> {
  const rules = list.size
  const errors = list.errors.length
  const text = await readTextFile(file, bytesMax)
  await runInSlices(list.add(text, name))
  if (list.size === rules && list.errors.length > errors)
    throw new Fault('config/invalid', `${name} has no valid rule\n${list.errors[errors]}`)
  return text
}

/** Calls `apply` with the first list before it resolves. Faults: config/unreadable, config/invalid. */
export async function loadDenyList(
  {
    settings,
    folder,
    log,
    stack,
    onReload,
    reportDenyCopies,
  }: Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack' | 'onReload' | 'reportDenyCopies'>,
  apply: (list: DenyList) => Promise<void>,
): Promise<void> {
  const copies = join(folder, 'deny-lists')
  const own = join(folder, ownDenyFile)
  const applied = join(folder, appliedDenyFile)
  const copyOf = (source: string): string =>
    [own, applied].includes(source) ? applied : join(copies, `${hash('sha256', source).slice(0, 32)}.deny`)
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
    const texts = new Map<string, string>()
    const unusable: string[] = []
    for (const source of all) {
      // The rest of a URL may contain a key.
      const name = isUrl(source) ? `the list from ${URL.parse(source)?.host}` : source
      const [{ size }, copy] = [list, copyOf(source)]
      const text = await addDenyFile(list, downloads!.fileOf(source), name).catch(error => {
        if (!isFault(error) || list.size > size) throw error
        log.error({ what: error.message }, 'a deny list is unusable')
        unusable.push(name)
        return addDenyFile(list, copy, copy).catch(() => Promise.reject(error))
      })
      texts.set(copy, text)
    }
    for (const what of list.errors) log.error({ what }, 'a line of a deny list is invalid and has no effect')
    // The rules must also apply on a full disk.
    await keepCopies(copies, texts).catch(withoutFault)
    reportDenyCopies?.(unusable)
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

/** Takes the texts by the paths of their copies, and deletes all other copies. */
async function keepCopies(folder: string, texts: ReadonlyMap<string, string>): Promise<void> {
  for (const name of await readdir(folder).catch(() => []))
    if (/^(own|[0-9a-f]{32})\.deny$/.test(name) && !texts.has(join(folder, name)))
      await rm(join(folder, name)).catch(() => {})
  for (const [copy, text] of texts)
    if (text !== (await readTextFile(copy, bytesMax).catch(withoutFault))) await writeWhole(copy, text)
}
