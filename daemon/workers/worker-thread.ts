// The entry point of a worker. Every thread loads what this imports, so that must stay small.

import { workerData } from 'node:worker_threads'
import { HttpThread, type Pipeline } from '../../edge/io/workers/http-thread.ts'
import { collectWhenIdle } from '../io/idle-collection.ts'
import { openEdgePipeline } from './edge-pipeline.ts'
import { openFolderPipeline } from './folder-pipeline.ts'
import { openWorkerProxy } from './origins.ts'
import type { WorkerContext } from './worker-context.ts'
import { settingsChanged, type WorkerData } from './worker-setup.ts'

const { role, settings, folder } = workerData as WorkerData
const thread = new HttpThread()
const reloaded: (() => void)[] = []
const context: WorkerContext = {
  ...thread.context,
  settings,
  folder,
  onReload: apply => void reloaded.push(apply),
}

context.link.handle(settingsChanged, changed => {
  Object.assign(settings, changed)
  for (const apply of reloaded) apply()
})

async function openPipeline(): Promise<Pipeline> {
  const { askMain } = thread
  if (role.kind === 'edge') return openEdgePipeline(context, askMain)
  if (role.kind === 'relay') return { ingress: askMain }
  const own =
    role.kind === 'proxy' ? await openWorkerProxy(role.origin, context) : await openFolderPipeline(context)
  // The main thread orders the certificates of a single server.
  return {
    ingress: request => (request.target.startsWith('/.well-known/acme-challenge/') ? askMain : own)(request),
  }
}

collectWhenIdle(64 * 1024 * 1024)
thread.serve(await openPipeline())
