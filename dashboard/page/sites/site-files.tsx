// The files of a folder that the visitor chose or dropped, and their way to the dashboard's server.

import { request, send } from '../api.ts'

export interface SiteFile {
  /** Relative to the folder, separated by '/'. */
  readonly path: string
  readonly file: File
}

/** Requests at a time. Browsers open six connections to a server. */
const sentAtOnce = 5

/** Other names that begin with a dot are not published, so they are not sent either. The gate reads .gitignore. */
const isHidden = (path: string): boolean =>
  /(^|\/)\.(?!well-known(\/|$)|inxtignore$)/.test(path) && path !== '.gitignore'

/** The files of an input with `webkitdirectory`, whose paths begin with the folder's own name. */
export function chosenFiles(list: FileList): SiteFile[] {
  return [...list]
    .map(file => ({ path: file.webkitRelativePath.replace(/^[^/]*\//, ''), file }))
    .filter(({ path }) => !isHidden(path))
}

/** The files of a folder, or single files, that were dropped on the page. */
export async function droppedFiles({ items }: DataTransfer): Promise<SiteFile[]> {
  // The browser empties the list after the first await.
  const entries = [...items].flatMap(item => item.webkitGetAsEntry() ?? [])
  const [first] = entries
  const top =
    entries.length === 1 && first!.isDirectory ? await childrenOf(first as FileSystemDirectoryEntry) : entries
  return (await Promise.all(top.map(entry => filesBelow(entry, '')))).flat()
}

async function filesBelow(entry: FileSystemEntry, above: string): Promise<SiteFile[]> {
  const path = `${above}${entry.name}`
  if (isHidden(path)) return []
  if (entry.isFile) {
    const file = await new Promise<File>((resolve, reject) =>
      (entry as FileSystemFileEntry).file(resolve, reject),
    )
    return [{ path, file }]
  }
  const children = await childrenOf(entry as FileSystemDirectoryEntry)
  return (await Promise.all(children.map(child => filesBelow(child, `${path}/`)))).flat()
}

async function childrenOf(folder: FileSystemDirectoryEntry): Promise<FileSystemEntry[]> {
  const reader = folder.createReader()
  const all: FileSystemEntry[] = []
  // A reader returns at most a hundred entries at a time.
  for (;;) {
    const some = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, reject),
    )
    if (some.length === 0) return all
    all.push(...some)
  }
}

/** A browser refuses to read a file that has changed since it was chosen, and reports that as a network error. */
async function explain(error: unknown, { path, file }: SiteFile): Promise<never> {
  await file
    .slice(0, 1)
    .arrayBuffer()
    .catch(cause => {
      throw new Error(`${path} has changed since you chose the folder. Choose the folder again.`, { cause })
    })
  throw error
}

/** Returns the id of the folder. Rejects with the server's error, or that of a file that cannot be read. */
export async function sendFiles(
  files: readonly SiteFile[],
  onSent: (count: number) => void,
): Promise<string> {
  const { id } = await send<{ id: string }>('/folder')
  const left = [...files]
  let sent = 0
  const work = async (): Promise<void> => {
    for (let next = left.pop(); next !== undefined; next = left.pop()) {
      const query = new URLSearchParams({ folder: id, path: next.path })
      await request(`/folder?${query}`, { method: 'PUT', body: next.file }).catch(error =>
        explain(error, next!),
      )
      onSent(++sent)
    }
  }
  const workers = Array.from({ length: sentAtOnce }, work)
  // After a failure, no request may report progress any more.
  await Promise.all(workers).finally(() => {
    left.length = 0
    return Promise.allSettled(workers)
  })
  return id
}
