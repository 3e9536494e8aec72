import type { Words } from "./en.js"

export const es: Words = {
    page: {
        signIn: "Iniciar sesión",
        intro: "Escriba su dirección de correo. Le enviaremos un enlace para iniciar sesión.",
        email: "Correo electrónico",
        send: "Enviar el enlace",
        continueAs: email => `Continuar como ${email}`,
        otherAddress: "O inicie sesión con otra dirección.",
        sentTitle: "Revise su correo",
        sent: email => `Estamos enviando un enlace a ${email}. Si no llega, revise la carpeta de spam.`,
        membersOnly: "Solo reciben un enlace las direcciones que figuran en la lista de la tienda.",
        badAddress: "Esta dirección de correo no es válida.",
        badCaptcha: "Complete la comprobación y vuelva a intentarlo.",
        tooMany: "Se han solicitado demasiados enlaces. Use el último o inténtelo más tarde.",
        linkUsed: "Este enlace ha caducado o ya se ha usado.",
        notFound: "Esta página no existe. Compruebe el enlace.",
        payEnded: "Este enlace de pago ya no es válido. Vuelva a la venta.",
        failed: "Algo ha fallado. Vuelva a intentarlo en un momento.",
        tryAgain: "Reintentar",
        privacy: "Privacidad",
        imprint: "Aviso legal",
        warehouse: "Listas del almacén",
    },
    order: {
        heading: id => `Pedido ${id}`,
        colon: ": ",
        delivery: "Envío",
        tax: "Impuestos",
        discount: "Descuento",
        total: "Total",
        address: "Dirección de entrega",
    },
    mail: {
        private: "No reenvíe este correo. Quien tenga el enlace puede iniciar sesión en su nombre.",
        signIn: {
            subject: sale => `Inicio de sesión: ${sale}`,
            text: minutes => `Abra este enlace para iniciar sesión. Sirve una sola vez, durante ${minutes} minutos.`,
            notYou: "Si no lo ha solicitado, puede ignorar este correo.",
        },
        turn: {
            subject: sale => `Es su turno: ${sale}`,
            text: time => `Su pedido está reservado hasta el ${time}. Abra este enlace para pagar:`,
        },
        receipt: {
            subject: sale => `Su recibo: ${sale}`,
            text: "Gracias. Su pedido está pagado.",
            link: "Puede ver su pedido aquí:",
        },
        expired: {
            subject: sale => `Su reserva ha caducado: ${sale}`,
            text: id => `No recibimos a tiempo el pago del pedido ${id}, por lo que ya no está reservado.`,
            link: "Aquí puede ver si quedan unidades:",
        },
        refunded: {
            subject: sale => `Su reembolso: ${sale}`,
            notAccepted: "No pudimos aceptar un pago suyo porque el pedido ya había finalizado, cambiado o se había pagado.",
            text: (amount, id) => `Hemos reembolsado ${amount} del pedido ${id}. Puede tardar diez días hábiles en llegar.`,
        },
        notDrawn: {
            subject: sale => `No ha salido en el sorteo: ${sale}`,
            text: "Lo sentimos, su participación no ha resultado elegida. No se le ha cobrado nada.",
            waiting: "Si un ganador no paga, aún puede llegar su turno. En ese caso volveremos a escribirle.",
        },
    },
}
