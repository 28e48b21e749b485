// What a worker learns from the main thread in order to build its pipeline.

import { topic } from '../../base/io/threads/link.ts'
import type { Settings } from '../../config/all-settings.ts'

/** The threads of a `relay` have only the connections, and pass every request on. */
export type WorkerRole =
  { readonly kind: 'edge' | 'folder' | 'relay' } | { readonly kind: 'proxy'; readonly origin: string }

export interface WorkerData {
  readonly role: WorkerRole
  readonly settings: Settings
  readonly folder: string
}

export interface EdgeSetup {
  readonly ownHosts: readonly string[]
  readonly hasApplications: boolean
}

export const settingsChanged = topic<Settings>('workers.settings')
/** Answered once the main thread shares all its parts. */
export const edgeSetup = topic<undefined, EdgeSetup>('workers.edge')
export const folderVersion = topic<{ readonly root: string; readonly sequence: number }>('workers.folder')
