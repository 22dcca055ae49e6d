// DocFX gives a search to Lunr in the syntax of its queries, and requires each word. So "--backup-to" and "durability: memory" are
// errors, and "life of a transfer" finds nothing, because the index leaves out "of" and "a". DocFX has no setting for this.
// These lines change each search on its way to the worker: it is plain text, and the pages that fit it best come first.

const SEPARATORS = /[\s\-.()]+/ // those of the index
const EDGES = /^\W+|\W+$/g // the index drops them too
const SYNTAX = /[:~^+\\]/g
const NOTHING = '\\-' // no word of the index has a hyphen

function plainQuery(text) {
  const words = text.split(SEPARATORS).map(word => word.replace(EDGES, ''))
  const terms = words.filter(word => word).map(word => word.replace(SYNTAX, '\\$&'))
  return terms.join(' ') || NOTHING
}

const post = Worker.prototype.postMessage

Worker.prototype.postMessage = function (message, ...rest) {
  const isSearch = typeof message?.q === 'string'
  post.call(this, isSearch ? { q: plainQuery(message.q) } : message, ...rest)
}

export default {}
