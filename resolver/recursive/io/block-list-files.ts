// The user's lists: hosts files, block and allow lists, and records of their own. A changed file is read again; one
// that cannot be read keeps its last content.

import { basename } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { isUrl, openListDownloads } from '../../../base/io/download-lists.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { watchFiles } from '../../../base/io/file-watcher.ts'
import type { Log } from '../../../base/io/log.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { foldCase, type Name, rootName } from '../../wire/name.ts'
import { zoneFileContent } from '../../zone/io/zone-file-with-includes.ts'
import { readMaster } from '../../zone/parse-zone-file.ts'
import { type Rrset, setsByOwner } from '../../zone/rrset.ts'
import { type BlockedNames, createBlockedNames } from '../blocked-names.ts'
import { type ListCounts, listLimits, readBlockList, readHosts } from '../parse-block-lists.ts'

/** The user's own records have this TTL unless they state one. */
const ownTtlS = 60

export interface BlockListFiles {
  readonly hosts: readonly string[]
  /** Each entry is a file or the URL of a list. */
  readonly block: readonly string[]
  readonly allow: readonly string[]
  /** These files have the format of zone files. */
  readonly records: readonly string[]
}

export interface ListFile extends ListCounts {
  readonly file: string
  readonly kind: 'hosts' | 'block' | 'unblock' | 'records'
}

export interface BlockLists extends Disposable {
  /** Returns what was read of each file. */
  files(): readonly ListFile[]
  rules(): BlockedNames
  records(): ReadonlyMap<Name, readonly Rrset[]>
}

interface Read {
  readonly files: readonly ListFile[]
  readonly rules: BlockedNames
  readonly records: ReadonlyMap<Name, readonly Rrset[]>
}

/** Faults: config/unreadable, config/invalid, bytes/too-large. `onChange` is called after files were read again. */
export async function openBlockLists(
  files: BlockListFiles,
  /** Lists from the web are stored here. */
  downloadsFolder: string,
  log: Log,
  onChange: () => void,
): Promise<BlockLists> {
  const downloads = await openListDownloads([...files.block, ...files.allow], downloadsFolder, log)
  const { fileOf } = downloads
  let current = await readAll(files, fileOf, log).catch(error => {
    downloads[Symbol.dispose]()
    throw error
  })
  const all = [...files.hosts, ...files.block, ...files.allow, ...files.records].map(fileOf)
  const update = async (file: string): Promise<void> => {
    try {
      current = await readAll(files, fileOf, log)
      onChange()
    } catch (error) {
      if (!isFault(error)) throw error
      log.warn({ file, what: error.message }, 'the lists are not changed')
    }
  }
  const watch = all.length === 0 ? undefined : await watchFiles(all, file => void update(file), log)
  return {
    files: () => current.files,
    rules: () => current.rules,
    records: () => current.records,
    [Symbol.dispose]() {
      watch?.[Symbol.dispose]()
      downloads[Symbol.dispose]()
    },
  }
}

async function readAll(
  { hosts, block, allow, records }: BlockListFiles,
  fileOf: (source: string) => string,
  log: Log,
): Promise<Read> {
  const rules = createBlockedNames()
  const read: ListFile[] = []
  for (const file of hosts)
    read.push({
      file,
      kind: 'hosts',
      ...(await runInSlices(readHosts(await textOf(file), basename(file), rules))),
    })
  const readList = async (file: string, isAllowList: boolean): Promise<ListCounts> => {
    // Somebody else's list may block names, but not lead them to another address.
    const hasAddresses = !isUrl(file)
    const text = await textOf(fileOf(file))
    return runInSlices(readBlockList(text, basename(file), rules, { isAllowList, hasAddresses }))
  }
  for (const file of block) read.push({ file, kind: 'block', ...(await readList(file, false)) })
  for (const file of allow) read.push({ file, kind: 'unblock', ...(await readList(file, true)) })
  for (const { file, firstOverLimit } of read)
    if (firstOverLimit !== undefined)
      log.warn({ file, ...firstOverLimit }, 'lines of a list exceed a limit and are ignored')
  const own = []
  for (const file of records) {
    const text = zoneFileContent(file).toString('latin1')
    const { records: found, errors } = readMaster(text, { origin: rootName, file, defaultTtlS: ownTtlS })
    const [error] = errors
    if (error !== undefined) throw new Fault('config/invalid', `${file}:${error.line}: ${error.message}`)
    own.push(found)
    read.push({ file, kind: 'records', names: found.length, ignored: 0, firstIgnored: undefined })
  }
  const sets = [...setsByOwner(own.flat())].map(([name, sets]) => [foldCase(name), sets] as const)
  return { files: read, rules, records: new Map(sets) }
}

function textOf(file: string): Promise<string> {
  return readTextFile(file, listLimits.fileBytesMax)
}
