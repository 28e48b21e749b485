// Supervises the local chain of a devnet. If its process crashes or is killed, it is restarted from its saved state.
// Edges continue meanwhile, and undo the blocks that the new process does not have.

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import type { Terminal } from '../terminal.ts'
import { faultLines } from '../terminal.ts'
import { removeChainPid, saveChainPid } from './orphaned-chain.ts'
import type { DevnetPlan } from './plan.ts'

export interface Chain {
  readonly url: string
  /** Process id; it changes after a restart. */
  pid(): number
  stop(): Promise<void>
}

/** Throws the Faults of `startAnvil`; later failures are printed. */
export async function startChain(plan: DevnetPlan, terminal: Terminal): Promise<Chain> {
  await mkdir(plan.chainFolder, { recursive: true })
  const start = async () => {
    const anvil = await startAnvil({ port: plan.chainPort, stateFile: join(plan.chainFolder, 'state.json') })
    await saveChainPid(plan.data, anvil.pid)
    return anvil
  }
  let anvil = await start()
  let isStopping = false
  let restarting: Promise<void> | undefined
  const watch = (): void => {
    anvil.exited.then(() => {
      if (!isStopping) restarting = restart()
    })
  }
  const restart = async (): Promise<void> => {
    try {
      await anvil.stop()
      anvil = await start()
      terminal.line(`  the chain exited and was restarted (process ${anvil.pid})`)
      watch()
    } catch (error) {
      terminal.line(`  the chain exited, and its restart failed: ${faultLines(error)[0]}`)
    }
  }
  watch()
  return {
    url: anvil.url,
    pid: () => anvil.pid,
    async stop() {
      isStopping = true
      await restarting
      await anvil.stop()
      await removeChainPid(plan.data)
    },
  }
}
