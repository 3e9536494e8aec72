/** The routes of the staff page. */
import { Router } from "express"
import type { Service } from "../service.js"
import { warehouseRoutes } from "../web/warehouse.js"

export function staffRoutes(service: Service): Router {
    return Router().use(["/staff", "/warehouse"], warehouseRoutes(service))
}
