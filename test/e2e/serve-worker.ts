// Serves a Worker as `inxt dev` does, with the real runtime.

import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { openFolder, type ServedFolder } from '../../daemon/standalone/site-folder.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { removeFolder } from '../remove-folder.ts'

export interface ServedWorker extends ServedFolder {
  readonly folder: string
  readonly url: string
  /** Holds what the Worker has printed. */
  readonly lines: readonly string[]
}

export async function serveWorker(
  stack: AsyncDisposableStack,
  files: Readonly<Record<string, string>>,
  values: Readonly<Record<string, string | number>> = {},
): Promise<ServedWorker> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-worker-'))
  stack.defer(() => removeFolder(folder))
  for (const [path, text] of Object.entries(files)) await writeFile(join(folder, path), text)
  const meter = createMeter()
  const settings = settingsFrom([{ source: 'test', values }])
  const lines: string[] = []
  const onFunctionLog = ({ text }: { text: string }): void => void lines.push(text)
  const served = await openFolder({ folder, settings, meter, log: silentLog, stack, onFunctionLog })
  const { handler } = served
  const server = await serveHttp({ address: '127.0.0.1', port: 0, ingress: handler, log: silentLog, meter })
  stack.defer(() => server.close(0))
  return { ...served, folder, url: `http://127.0.0.1:${server.port}`, lines }
}
