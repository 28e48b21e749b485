// Runs on the laptop: `node read-health.mjs NETWORK` prints the health of all targets with the installed library.

const { openNetwork, readHealth } = await import('inxt')

const network = await openNetwork(process.argv[2])
console.log(JSON.stringify({ targets: await readHealth({ network }) }))
