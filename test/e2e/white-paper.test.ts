// Runs the slow steps of docs/white-paper.md word for word. tutorial.test.ts runs the others.

import { test } from 'node:test'
import { labMissing } from '../conformance/tools.ts'
import { startDevnetShell } from '../manual/devnet-shell.ts'
import { runSections, slowSections } from '../manual/white-paper-steps.ts'
import { toolsMissing } from '../tools.ts'
import { containerTools, writeImage, writeStorage } from './container-image.ts'

const skip = labMissing() || toolsMissing(...containerTools, 'curl')

test('the steps of the white paper with containers and payments work as written', { skip }, async () => {
  await using stack = new AsyncDisposableStack()
  // `ip netns exec` hides the control groups, which Podman needs.
  const shell = await startDevnetShell('inxt devnet', stack, [
    'nsenter',
    `--target=${process.pid}`,
    '--mount',
  ])
  // The namespace reaches no registry, so this machine's Busybox gets the name of the image.
  await writeImage(shell.folder)
  process.env['CONTAINERS_STORAGE_CONF'] = await writeStorage(shell.folder)
  await shell.run({ command: 'podman load -i web.tar && podman tag localhost/web docker.io/library/busybox' })
  await runSections(shell, slowSections)
})
