// `npm run test:long -- dashboard`: people use the dashboard of private networks in Chromium. With SCREENSHOTS=FOLDER,
// pictures of the pages stay there.

import { enterPrivateNetwork } from '../private-network.ts'
import { useBuild } from '../use-build.ts'

// The edges have fixed ports.
enterPrivateNetwork()
useBuild()
await import('./edge-page.ts')
await import('./team-address.ts')
await import('./devices.ts')
