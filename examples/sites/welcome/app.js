// Shows which edge serves this page, from the header of a new request that bypasses the browser's cache.

const byId = id => document.getElementById(id)

const told = {
  edge: headers => headers.get('x-inxt-edge') ?? headers.get('server'),
  site: headers => headers.get('x-inxt-site')?.replace(';sequence=', ', change '),
  // The header is /ipfs/CID/PATH, and the CID is the hash of the site's folder.
  version: headers => headers.get('x-ipfs-path')?.split('/')[2],
}

async function ask() {
  const button = byId('ask')
  button.setAttribute('aria-busy', 'true')
  const startedAt = performance.now()
  try {
    const response = await fetch(location.href, { cache: 'no-store' })
    await response.arrayBuffer()
    const tookMs = performance.now() - startedAt
    for (const [field, read] of Object.entries(told)) tell(field, read(response.headers) ?? 'the answer does not say')
    tell('time', `${tookMs < 10 ? tookMs.toFixed(1) : Math.round(tookMs)} ms, status ${response.status}`)
    byId('asked').textContent = `Answered by ${told.edge(response.headers) ?? 'an edge that does not say its name'}.`
  } catch {
    tell('edge', 'nobody answered: the edge you were using is gone')
    tell('time', 'reload the page, and your browser tries the next address of the name')
    byId('asked').textContent = 'Nobody answered.'
  }
  button.removeAttribute('aria-busy')
}

function tell(field, text) {
  const cell = document.querySelector(`[data-field="${field}"]`)
  cell.textContent = text
  cell.classList.add('told')
}

byId('ask').addEventListener('click', ask)
ask()
