// The routes that a buyer's browser visits. They identify the customer by Vendure's session.
import { Holdfast, type Schemas, signUserToken, verifyOrderToken } from "@holdfast/client"
import {
    BadRequestException, Controller, Get, Header, HttpException, Inject, NotFoundException, Query, Redirect, Res,
} from "@nestjs/common"
import {
    ConfigService, Ctx, type Customer, CustomerService, type ID, OrderService, ProductVariant, RequestContext, SessionService,
    TransactionalConnection,
} from "@vendure/core"
import type { Response } from "express"
import { IsNull, Not } from "typeorm"
import { userId } from "./cart.js"
import { variantIdOf } from "./carts/variants.js"
import { HoldfastLink } from "./link.js"
import { hasDrops, type HoldfastOptions, OPTIONS, type Options } from "./options.js"

const TOKEN_SECONDS = 24 * 3600

@Controller("holdfast")
export class HoldfastRoutes {
    constructor(
        @Inject(OPTIONS) private given: Options, private holdfast: Holdfast, private db: TransactionalConnection,
        private customers: CustomerService, private orders: OrderService, private sessions: SessionService,
        private config: ConfigService,
    ) {}

    private get options(): HoldfastOptions {
        if (!hasDrops(this.given)) throw new NotFoundException("This shop runs no drops.")
        return this.given
    }

    @Get("token") @Header("Cache-Control", "no-store") @Header("Content-Type", "text/plain")
    async token(@Ctx() ctx: RequestContext, @Res() response: Response): Promise<void> {
        this.checkOrigin(ctx)
        const token = await this.userToken(ctx)
        response.status(token ? 200 : 401).send(token)
    }

    @Get("sign-in") @Header("Cache-Control", "no-store") @Redirect()
    async signIn(@Ctx() ctx: RequestContext, @Query("sale") sale?: string): Promise<{ url: string }> {
        if (!sale) throw new BadRequestException("The parameter sale is missing.")
        const token = await this.userToken(ctx)
        return token ? { url: `${this.salePage(sale)}#token=${token}` } : this.toSignIn(ctx)
    }

    @Get("checkout") @Header("Cache-Control", "no-store") @Redirect()
    async checkout(@Ctx() ctx: RequestContext, @Query("order") token = ""): Promise<{ url: string }> {
        const claims = await verifyOrderToken(token, this.options.checkoutSecret).catch(() => {
            throw new BadRequestException("This link is invalid or has expired. Return to the sale.")
        })
        const customer = await this.customer(ctx)
        if (!customer) return this.toSignIn(ctx)
        if (claims.sub !== userId(customer)) throw new HttpException("This reservation belongs to another customer.", 403)
        const reservationId = claims.order_id
        const [reservation, sale] = await Promise.all([
            this.holdfast.call("getOrder", { path: { order: reservationId }, query: { consistency: "strong" } }),
            this.holdfast.call("getSale", { path: { sale: claims.sale_id } }),
        ]).catch(cause => { throw new HttpException("The reservation cannot be checked. Try again.", 503, { cause }) })
        if (sale.catalogue) throw new HttpException("This reservation does not belong to a drop.", 409)
        // Vendure stores all currencies with the same decimal places, and holdfast each with its own.
        if (sale.currency_decimals !== (this.config.entityOptions.moneyStrategy.precision ?? 2)) {
            throw new HttpException(`The precision of the shop's MoneyStrategy does not fit ${sale.currency}.`, 409)
        }
        const salePage = this.salePage(claims.sale_id)
        if (reservation.status !== "pending_payment" || reservation.payment_pending) return { url: salePage }

        return this.db.withTransaction(ctx, async ctx => {
            const links = this.db.getRepository(ctx, HoldfastLink)
            const link = await links.findOne({ where: { reservationId, state: Not("refused") }, relations: { order: true } })
            if (link && !link.order.active) return { url: `${salePage}?paying=${reservationId}` }
            // The reservation gets a cart of its own. The customer's other cart returns when this one is paid.
            const order = link?.order ?? await this.orders.create(ctx, ctx.activeUserId)
            if (!link) await links.save({ order, channelToken: ctx.channel.token, state: "cart", reservationId, reservation })
            if (order.state === "AddingItems") await this.fill(ctx, order.id, reservation)
            await this.sessions.setActiveOrder(ctx, ctx.session!, order)
            return { url: this.options.checkoutUrl }
        })
    }

    /** By default, Vendure lets every origin read a response to the customer's cookies. That is no choice of the shop. */
    private checkOrigin({ req }: RequestContext): void {
        const { origin, cookie } = req!.headers, { cors } = this.config.apiOptions
        if (!origin || !cookie || typeof cors !== "object" || cors.origin !== true) return
        const { url, signInUrl, checkoutUrl } = this.options
        if (origin !== "null" && [url, signInUrl, checkoutUrl].some(own => URL.parse(own)?.origin === origin)) return
        throw new HttpException("This origin cannot read a user token. Use the origin of signInUrl or checkoutUrl, "
            + "or list the allowed origins in apiOptions.cors.origin.", 403)
    }

    private async fill(ctx: RequestContext, orderId: ID, reservation: Schemas["Order"]): Promise<void> {
        await this.orders.removeAllItemsFromOrder(ctx, orderId)
        for (const { sku, quantity } of reservation.lines) {
            const id = this.options.carts && variantIdOf(sku)
            const article = id ? { id } : { sku, customFields: { holdfast: true } }
            const variant = await this.db.getRepository(ctx, ProductVariant)
                .findOneBy({ ...article, deletedAt: IsNull(), channels: { id: ctx.channelId } })
            const result = variant && await this.orders.addItemToOrder(ctx, orderId, variant.id, quantity)
            if (!result || "errorCode" in result) throw new HttpException(`The shop cannot sell ${sku}.`, 409)
        }
    }

    private async customer(ctx: RequestContext): Promise<Customer | undefined> {
        return ctx.activeUserId ? this.customers.findOneByUserId(ctx, ctx.activeUserId) : undefined
    }

    private async userToken(ctx: RequestContext): Promise<string | undefined> {
        const customer = await this.customer(ctx)
        return customer && signUserToken(userId(customer), this.options.userSecret, { expiresInSeconds: TOKEN_SECONDS })
    }

    private salePage(sale: string): string {
        return `${this.options.url.replace(/\/$/, "")}/s/${encodeURIComponent(sale)}`
    }

    private toSignIn(ctx: RequestContext): { url: string } {
        return { url: this.options.signInUrl.replace("{next}", encodeURIComponent(ctx.req!.originalUrl)) }
    }
}
