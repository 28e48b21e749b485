// Runs the live steps of docs/white-paper.md.

import { until } from '../harness/processes.ts'
import type { DevnetShell } from './devnet-shell.ts'
import { stepsIn } from './examples.ts'

export const quickSections = ['DNS', 'Functions', 'Cache', 'Discovery', 'Deployment', 'Token', 'Projects']
/** Each needs containers, or more than a minute. */
export const slowSections = ['Provisioning', 'Containers', 'Payments']

/** Commands whose answer depends on what an edge has learned so far, or on the end of a billing period. */
const lagging = /^(dig|curl(?! .* -d )|inxt (machines|earnings)) /

export async function runSections(shell: DevnetShell, sections: readonly string[]): Promise<void> {
  for (const section of sections)
    for (const step of await stepsIn('white-paper.md', section))
      await (lagging.test(step.command)
        ? until(step.command, 120_000, () => shell.run(step))
        : shell.run(step))
}
