// The places at which features add commands. Their `program.ts` exports a function with the name of each place.

import type { Command } from 'commander'
import * as features from '../../features/commands.ts'

/** A group of `inxt --help`, or a command that has subcommands. */
export type Place = 'networks' | 'sites' | 'functions' | 'applications' | 'openNetworks' | 'edge' | 'key'

export function addFeatures(place: Place, parent: Command): void {
  for (const feature of Object.values<{ [Name in Place]?: (parent: Command) => void }>(features))
    feature[place]?.(parent)
}
