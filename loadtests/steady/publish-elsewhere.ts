// Publishes a folder through any edge but one, which `inxt publish` has no flag for. Prints the result as JSON.

import { openNetwork, publish } from '../../client/inxt.ts'

const [suffix, folder, name, avoided] = process.argv.slice(2)
const profile = await openNetwork(suffix!)
// The first edge gets the upload.
const edges = profile.edges.toSorted((a, b) => Number(a.address === avoided) - Number(b.address === avoided))
const { root, uploadedTo } = await publish(folder!, name!, { network: { ...profile, edges } })
console.log(JSON.stringify({ root, uploadedTo }))
