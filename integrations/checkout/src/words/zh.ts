import type { Words } from "./en.js"

export const zh: Words = {
    page: {
        signIn: "登录",
        intro: "请输入您的电子邮箱，我们会向您发送登录链接。",
        email: "电子邮箱",
        send: "发送链接",
        continueAs: email => `以 ${email} 继续`,
        otherAddress: "或使用其他邮箱登录。",
        sentTitle: "请查收邮件",
        sent: email => `我们正在向 ${email} 发送链接。如未收到，请查看垃圾邮件文件夹。`,
        membersOnly: "只有商店名单中的邮箱才会收到链接。",
        badAddress: "邮箱地址无效。",
        badCaptcha: "请完成验证后重试。",
        tooMany: "请求的链接过多。请使用最近一条链接，或稍后重试。",
        linkUsed: "此链接已过期或已被使用。",
        notFound: "页面不存在，请检查链接。",
        payEnded: "此付款链接已失效，请返回销售页面。",
        failed: "出现问题，请稍后重试。",
        tryAgain: "重试",
        privacy: "隐私政策",
        imprint: "法律声明",
        warehouse: "仓库清单",
    },
    order: {
        heading: id => `订单 ${id}`,
        colon: "：",
        delivery: "运费",
        tax: "税费",
        discount: "折扣",
        total: "合计",
        address: "收货地址",
    },
    mail: {
        private: "请勿转发此邮件。任何持有该链接的人都能以您的身份登录。",
        signIn: {
            subject: sale => `登录：${sale}`,
            text: minutes => `请打开此链接登录。链接仅可使用一次，${minutes} 分钟内有效。`,
            notYou: "如非本人操作，请忽略此邮件。",
        },
        turn: {
            subject: sale => `轮到您了：${sale}`,
            text: time => `您的订单将保留至 ${time}。请打开此链接付款：`,
        },
        receipt: {
            subject: sale => `您的收据：${sale}`,
            text: "谢谢，您的订单已付款。",
            link: "您可以在此查看订单：",
        },
        expired: {
            subject: sale => `您的预留已过期：${sale}`,
            text: id => `我们未能按时收到订单 ${id} 的付款，该订单已不再保留。`,
            link: "您可以在此查看是否还有库存：",
        },
        refunded: {
            subject: sale => `您的退款：${sale}`,
            notAccepted: "由于订单已结束、已更改或已付款，我们无法接受您的一笔付款。",
            text: (amount, id) => `我们已为订单 ${id} 退款 ${amount}，最多可能需要十个工作日到账。`,
        },
        notDrawn: {
            subject: sale => `您未中签：${sale}`,
            text: "很遗憾，您未中签。我们未向您收取任何费用。",
            waiting: "如有中签者未付款，仍可能轮到您，届时我们会再次通知您。",
        },
    },
}
