/* What a shop's page loads: the element, whose file has a hash in its name. */
import "./pages/@{sale.js}"
