// What the feature `functions` offers outside an edge of a network. features/runtime.ts lists it.

import type { CID } from 'multiformats/cid'
import type { Settings } from '../config/all-settings.ts'
import type { OriginRules } from '../edge/io/origin/origin-rules.ts'
import type { FunctionService, Host } from './host.ts'
import type { CachedSecrets } from './secrets/site-secrets.ts'
import type { LogLine } from './site-logs.ts'

export interface FunctionRuntime {
  openLocalFunctions?(
    site: LocalSite,
    getBlock: (cid: CID) => Promise<Uint8Array | undefined>,
  ): Promise<FunctionService>
  /** Runs a small function in the sandbox. Faults: function/*. */
  tryFunction?(settings: Settings): Promise<unknown>
  /** Parses the functions of a folder, and runs nothing. */
  findSyntaxError?(folder: string): Promise<string | undefined>
  /** Fault function/unavailable if functions cannot run on this machine. */
  requireSandbox?(): Promise<void>
}

/** A folder that one machine serves. */
export interface LocalSite extends Pick<Host, 'settings' | 'meter' | 'log' | 'stack'> {
  readonly onFunctionLog?: (line: LogLine) => void
  /** Returns the version that is served. */
  readonly root: () => string
  readonly folder: string
  readonly projectFolder?: string
  readonly label: string
  readonly rules: OriginRules
  readonly secrets: CachedSecrets
}
