// `inxt machines`: the machines that run applications for others, and which of them fit.

import { sizeText } from '../../../base/bytes.ts'
import { createTerminal, printJson, type Terminal } from '../../../cli/terminal.ts'
import { findEdges, type NetworkOptions } from '../../../client/io/find-network.ts'
import { addressesOf, isDevnet } from '../../../client/network/network-profile.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import type { MeasuredMachine } from '../../../overlay/offers/measured-machine.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { devnetHostingHint } from '../client/devnet-hosting-hint.ts'
import { listMachines, type OfferedMachine } from '../client/machines.ts'
import { mbitOf } from '../service/placement.ts'

interface MachinesOptions extends NetworkOptions {
  cpu: number
  memory: number
  bandwidth?: number
  arch?: string
  near?: string
  priceMax?: number
  country: string[]
  json: boolean
}

export async function machines(options: MachinesOptions): Promise<void> {
  const network = await findEdges(options)
  const needs = {
    processors: options.cpu,
    memoryBytes: options.memory,
    priceMaxInxt: options.priceMax,
    countries: options.country,
    bytesPerS: options.bandwidth && 125_000 * options.bandwidth,
    architecture: options.arch,
  }
  const found = await listMachines({ network, ...needs, near: options.near })
  if (options.json) return printJson(found)
  const terminal = createTerminal()
  if (found.length === 0 && isDevnet(network)) {
    terminal.line(
      '\n  This devnet offers no machine. If it printed "no applications" when it started, it needs Podman and root.',
    )
    terminal.line(`  ${devnetHostingHint}\n`)
    return
  }
  if (found.length === 0) {
    terminal.line('\n  No machine of this network runs applications of others.')
    terminal.line('  Operators can offer theirs: docs/features/container-hosts.md\n')
    return
  }
  printMachines(terminal, found, !isPrivateNetwork(await addressesOf(network)))
}

export function printMachines(terminal: Terminal, found: OfferedMachine[], hasPrices: boolean): void {
  const priceHead = hasPrices ? ['INXT a month'] : []
  terminal.line()
  terminal.table(
    ['machine', 'country', 'processors', 'memory', 'Mbit/s', 'alive', ...priceHead, 'round trip', ''],
    found.map(({ edge, engine, country, cpu, memoryBytes, priceInxt, rttMs, why, measured }) => [
      engine === 'kubernetes' ? `${edge} (cluster)` : edge,
      country ?? 'unknown',
      `${cpu}`,
      sizeText(memoryBytes),
      ...(measured === undefined ? ['unknown', 'unknown'] : measuredTexts(measured)),
      ...(hasPrices ? [`${priceInxt}`] : []),
      rttMs === null ? 'unknown' : durationText(rttMs),
      why ?? 'fits',
    ]),
  )
  terminal.line()
}

function measuredTexts({ bytesPerS, error, uptime }: MeasuredMachine): [rate: string, uptime: string] {
  return [`${mbitOf(bytesPerS)} ± ${Math.round(100 * error)} %`, `${Math.round(1000 * uptime) / 10} %`]
}
